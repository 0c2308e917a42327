/**
 * What cannot be read on the page as it is now: letters that are too small for a hall, too faint or cut off, and what covers them.
 * It runs in the browser (`page.evaluate(faultsOfPage)`), so it uses nothing outside itself.
 *
 * @returns {string[]} a line for each fault
 */
export function faultsOfPage() {
  // Nobody reads a phone from the last row.
  const letters_min = innerWidth > 820 && innerHeight > 480 ? 0.02 * innerHeight : 11
  // The terminal is for whoever types: it is hidden in a presentation, and must have room for Docker's tables.
  const minimumFor = (element) => (element.closest(".console") ? Math.min(letters_min, 13) : letters_min)
  /** What is drawn over whatever lies below it. */
  const labels = ".message > *, .client, .pointer, .copies, .choices button, .head"
  const faults = new Set()
  const slack = 1.5
  const inside = (box, frame, [from, to]) => box[from] >= frame[from] - slack && box[to] <= frame[to] + slack
  const common = (a, b) => ({
    left: Math.max(a.left, b.left),
    right: Math.min(a.right, b.right),
    top: Math.max(a.top, b.top),
    bottom: Math.min(a.bottom, b.bottom),
  })
  const hasArea = ({ left, right, top, bottom }) => right - left > slack && bottom - top > slack
  const axes = { overflowX: ["left", "right"], overflowY: ["top", "bottom"] }
  const nameOf = (element) => (element.closest("[class]") ?? element).classList[0] ?? element.localName

  const measured = new Map()
  function measure(element) {
    const { overflow, overflowX, overflowY, textOverflow } = getComputedStyle(element)
    measured.set(element, [{ overflow, overflowX, overflowY, textOverflow }, element.getBoundingClientRect()])
    return measured.get(element)
  }

  /** The part of a box that is seen. What the user can scroll to, or what ends in "…", is not cut off. */
  function seenOf(box, element, text) {
    let seen = box
    const isExcused = { overflowX: false, overflowY: false }
    for (let around = element; around !== document.body; around = around.parentElement) {
      const [style, frame] = measured.get(around) ?? measure(around)
      for (const [axis, sides] of Object.entries(axes)) {
        const clips = style[axis] !== "visible"
        const scrolls = /auto|scroll/.test(style[axis]) && !around.matches(".stage")
        if (scrolls || (clips && axis === "overflowX" && style.textOverflow === "ellipsis")) isExcused[axis] = true
        const holds = clips || around.matches(".member, .card, .entry")
        if (holds && !isExcused[axis] && !inside(box, frame, sides) && (clips || !element.closest(labels)))
          faults.add(`"${text}" does not fit into ${nameOf(around)}`)
      }
      if (style.overflow !== "visible") seen = common(seen, frame)
    }
    if (hasArea(seen) && (seen.left < -slack || seen.right > innerWidth + slack))
      faults.add(`"${text}" leaves the page`)
    return seen
  }

  /** As the guidelines for accessible pages define it. It knows no hue, so it holds for the colour-blind, too. */
  function contrastOf(element) {
    const channels = (colour) => colour.match(/[\d.]+/g).map(Number)
    const linear = (value) => (value <= 10 ? value / 3_294 : (value / 269 + 0.0521) ** 2.4)
    const brightness = ([red, green, blue]) =>
      0.2126 * linear(red) + 0.7152 * linear(green) + 0.0722 * linear(blue) + 0.05
    const disc = element.closest(".head")?.querySelector(".disc")
    let ground = disc ? channels(getComputedStyle(disc).fill) : [0, 0, 0, 0]
    for (let around = element; ground[3] === 0; around = around.parentElement)
      ground = channels(getComputedStyle(around, around.matches(".member") ? "::before" : null).backgroundColor)
    const both = [brightness(channels(getComputedStyle(element).color)), brightness(ground)]
    return Math.max(...both) / Math.min(...both)
  }

  const drawn = []
  const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT)
  while (texts.nextNode()) {
    const { parentElement: element, data } = texts.currentNode
    const text = data.trim().slice(0, 30)
    if (text === "" || !element.checkVisibility() || element.closest(".unseen, textarea")) continue
    const size = Number.parseFloat(getComputedStyle(element).fontSize)
    if (size < minimumFor(element) - 0.01) faults.add(`letters of ${size.toFixed(1)} px in ${nameOf(element)}`)
    if (contrastOf(element) < 4.5) faults.add(`too little contrast in ${nameOf(element)}`)
    const range = new Range()
    range.selectNode(texts.currentNode)
    for (const { left, right, top, height } of range.getClientRects()) {
      // A line's box is higher than its letters.
      const middle = top + height / 2
      const box = seenOf({ left, right, top: middle - 0.38 * size, bottom: middle + 0.38 * size }, element, text)
      const label = element.closest(labels)
      if (hasArea(box))
        drawn.push({ text, owner: label ?? texts.currentNode, box: label?.getBoundingClientRect() ?? box })
    }
  }
  for (const [i, a] of drawn.entries())
    for (const b of drawn.slice(0, i))
      if (a.owner !== b.owner && hasArea(common(a.box, b.box))) faults.add(`"${a.text}" covers "${b.text}"`)
  for (const tag of document.querySelectorAll(".pointer"))
    for (const entry of document.querySelectorAll(".entry"))
      if (
        entry.parentElement !== tag.parentElement &&
        hasArea(common(tag.getBoundingClientRect(), entry.getBoundingClientRect()))
      )
        faults.add(`"${tag.textContent}" covers another member's log`)
  for (const field of document.querySelectorAll("textarea, select"))
    if (Number.parseFloat(getComputedStyle(field).fontSize) < minimumFor(field) - 0.01)
      faults.add("small letters in a field")
  if (document.documentElement.scrollWidth > innerWidth) faults.add("the page is too wide")
  if (letters_min > 11 && document.documentElement.scrollHeight > innerHeight + 1) faults.add("the page is too high")
  return [...faults]
}
