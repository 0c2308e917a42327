import { CliError } from "../../client/errors.ts"
import { command as define, exactly } from "../command.ts"
import type { Branch } from "../completion/command-tree.ts"

const shells = {
  bash: async () => (await import("../completion/bash.ts")).bashScript,
  zsh: async () => (await import("../completion/zsh.ts")).zshScript,
  fish: async () => (await import("../completion/fish.ts")).fishScript,
}

const isShell = (text: string): text is keyof typeof shells => Object.hasOwn(shells, text)

/** `drydock completion` for the commands below `root`. */
export const completionOf = (root: Branch) =>
  define({
    usage: "bash|zsh|fish",
    arity: exactly(1),
    flags: {},
    examples: [
      ['eval "$(drydock completion bash)"', "Enable completion in this shell"],
      ["drydock completion bash > /etc/bash_completion.d/drydock", "Install completion for bash"],
      // biome-ignore lint/suspicious/noTemplateCurlyInString: the shell puts it in
      ['drydock completion zsh > "${fpath[1]}/_drydock"', "Install completion for zsh"],
      ["drydock completion fish > ~/.config/fish/completions/drydock.fish", "Install completion for fish"],
    ],
    async run(cli, { args: [shell = ""] }) {
      if (!isShell(shell)) throw new CliError(`there is no completion for ${shell}: only bash, zsh, fish`)
      const script = await shells[shell]()
      const { completionsOf } = await import("../completion/command-tree.ts")
      cli.out(script(await completionsOf(root)))
    },
  })
