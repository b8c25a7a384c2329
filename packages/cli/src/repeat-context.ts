import { COMMANDS } from './commands/index.ts'

/** These don't use the coordinator that you are logged in to, or are meant for someone else. */
const WITHOUT_CONTEXT: readonly string[] = ['login', 'context', 'init']

const NAMES = Object.values(COMMANDS)
  .flatMap((group) => Object.keys(group))
  .filter((name) => !WITHOUT_CONTEXT.includes(name))

/** With sudo, a command runs on a host, whose root has other contexts. */
const SUGGESTED_COMMAND = new RegExp(
  String.raw`(?<![\w/.-]|sudo )drover(?= (?:${NAMES.join('|')})\b(?!.* --context ))`,
  'g',
)

/**
 * Adds `--context` to the `drover` commands in a text. Without it they would go to the current context's
 * coordinator, which may have a cluster of the same name.
 */
export const repeatContext = (text: string, context: string): string =>
  text.replaceAll(SUGGESTED_COMMAND, `$& --context ${context.replaceAll('$', '$$$$')}`)
