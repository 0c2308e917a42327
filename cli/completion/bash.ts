import { type Completion, valueMark } from "./command-tree.ts"

/**
 * The bash completion script. Completes file names where nothing else fits. Works with bash 3, which has no associative
 * arrays. Names are untrusted, so they are never expanded (as `compgen -W` would), and they are escaped for whichever
 * quote is open.
 */
export const bashScript = (completions: ReadonlyArray<Completion>): string => `# bash completion for drydock
_drydock_words() {
  case "$1" in
${completions.map(({ path, words }) => `    ${quoted(path)}) printf '%s\\n' ${words.map((word) => quoted(valueMark(word))).join(" ")} ;;`).join("\n")}
  esac
}

_drydock_names() {
  case "$1" in
${completions.flatMap(({ path, names }) => (names === undefined ? [] : [`    ${quoted(path)}) drydock ${names.map(quoted).join(" ")} 2>/dev/null ;;`])).join("\n")}
  esac
}

# Takes the quotes off what was typed: sets text, and open to the quote that has no end yet.
_drydock_unquote() {
  local typed="$1" char
  text='' open=''
  while [ -n "$typed" ]; do
    char="\${typed:0:1}" typed="\${typed:1}"
    case "$open$char" in
      \\\\) text="$text\${typed:0:1}" typed="\${typed:1}" ;;
      \\"\\\\)
        case "$typed" in
          [\\"\\$\\\`\\\\]*) text="$text\${typed:0:1}" typed="\${typed:1}" ;;
          *) text="$text$char" ;;
        esac
        ;;
      \\' | \\") open="$char" ;;
      \\'\\' | \\"\\") open='' ;;
      *) text="$text$char" ;;
    esac
  done
}

# Sets quoted to a text as it is typed within the quote $2, or without one.
_drydock_quote() {
  local rest="$1" char
  quoted=''
  if [ -z "$2" ]; then
    [ -z "$rest" ] || printf -v quoted %q "$rest"
    return
  fi
  while [ -n "$rest" ]; do
    char="\${rest:0:1}" rest="\${rest:1}"
    case "$2$char" in
      \\'\\') char="'\\\\''" ;;
      \\"!) char='"\\!"' ;;
      \\"[\\"\\$\\\`\\\\]) char="\\\\$char" ;;
    esac
    quoted="$quoted$char"
  done
}

# $2 is what the answer replaces: the end of the current word, after a colon or an open quote.
_drydock() {
  local path=drydock current="\${COMP_WORDS[COMP_CWORD]}" first=$COMP_CWORD line i name names text open quoted start
  COMPREPLY=()
  if [ -n "$COMP_LINE" ]; then
    line="\${COMP_LINE:0:COMP_POINT}"
    while [ -n "$current" ] && [[ "$line" != *"$current" ]]; do current="\${current%?}"; done
    while ((first > 1)) && [[ "$line" == *"\${COMP_WORDS[first-1]}$current" ]]; do
      first=$((first - 1))
      current="\${COMP_WORDS[first]}$current"
    done
  fi
  for ((i = 1; i < first; i++)); do
    if [ -n "$(_drydock_words "$path \${COMP_WORDS[i]}")" ]; then path="$path \${COMP_WORDS[i]}"; fi
  done
  names=$'\\n'"$(_drydock_words "$path")"$'\\n'
  if [[ "$names" == *$'\\n'"\${COMP_WORDS[first-1]}="$'\\n'* ]]; then return; fi
  names="\${names//=$'\\n'/$'\\n'}"
  if [[ "$current" != -* ]]; then names="$names$(_drydock_names "$path")"; fi
  start="\${current%"\${2-$current}"}"
  _drydock_unquote "$start"
  start="$text"
  local within="$open"
  _drydock_unquote "$current"
  while IFS= read -r name; do
    if [[ -z "$name" || "$name" != "$text"* ]]; then continue; fi
    if [[ "$name" == -* && "$current" != -* ]]; then continue; fi
    _drydock_quote "\${name#"$start"}" "$within"
    COMPREPLY+=("$quoted")
  done <<< "$names"
}

complete -o default -F _drydock drydock
`

const quoted = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`
