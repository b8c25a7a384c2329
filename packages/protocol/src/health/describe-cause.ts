import type { Role } from '../base/ids.ts'
import { k3sUnitOf } from '../k3s/paths.ts'
import type { Message } from '../message.ts'
import { fillTemplate } from '../messages/fill-template.ts'
import { fillAdvice, fillRemedy, type Remedy, type RemedyTrial } from '../messages/remedy.ts'
import { ensureFullStop } from '../messages/format-text.ts'
import type { Cause, CauseFix, Causes } from './cause.ts'
import { CHECK_CAUSES } from './check-causes.ts'
import { COORDINATOR_CAUSES } from './coordinator-causes.ts'
import { K3S_CAUSES } from './k3s-causes.ts'

/** Every known cause, by reason. */
export const CAUSES: Causes = { ...K3S_CAUSES, ...CHECK_CAUSES, ...COORDINATOR_CAUSES }

/** The fallback text for a reason that only a newer Drover agent knows. */
const UNKNOWN_CAUSE: Cause = {
  message: 'a health check on {host} reports {reason}',
  advice: 'read the log with `drover logs {host} --unit {unit}`',
}

/** Where a cause was found. */
type CauseContext = {
  readonly cluster: string
  readonly host?: string | undefined
  /** The name of the host's Node, if it differs from the host's name. */
  readonly node?: string | undefined
  readonly role?: Role | undefined
  readonly subject?: string | undefined
  readonly fix?: CauseFix | undefined
  /** The arguments of the finding that `fix` comes from. */
  readonly args?: Message['args'] | undefined
  readonly tryRemedy?: ((remedy: Remedy) => RemedyTrial) | undefined
}

/** The texts of a cause. `remedy` includes the command, or says that Drover can't fix it. */
export type CauseText = {
  readonly message: string
  readonly remedy: string | null
  readonly command: string | null
}

const describeRemedy = (fix: CauseFix, args: Message['args']): Pick<CauseText, 'remedy' | 'command'> => {
  const { advice, remedy, orElse } = fix
  if (remedy === undefined || orElse !== undefined)
    return {
      remedy: advice === undefined ? null : fillAdvice(`Drover can't fix this: ${advice}.`, fix, args),
      command: null,
    }
  const steps = fillAdvice(
    advice === undefined ? 'run `{remedy}`' : `${advice}, then run \`{remedy}\``,
    fix,
    args,
  )
  return {
    remedy: ensureFullStop(`To fix it, ${steps}`),
    command: args['obstacle'] === undefined ? fillAdvice('{remedy}', fix, args) : null,
  }
}

const argumentsOf = (reason: string, context: CauseContext): Message['args'] => {
  const { cluster, host = 'a host', node = host, role = 'server', subject = 'unknown' } = context
  return { cluster, host, node, subject, reason, unit: k3sUnitOf(role), ...context.args }
}

/** Formats the message and remedy for a reason. */
export const describeCause = (reason: string, context: CauseContext): CauseText => {
  const cause = (Object.hasOwn(CAUSES, reason) ? CAUSES[reason] : undefined) ?? UNKNOWN_CAUSE
  const fix = context.fix ?? cause
  const args = argumentsOf(reason, context)
  const trial = fix.remedy && context.tryRemedy?.(fillRemedy(fix.remedy, args))
  return {
    message: ensureFullStop(fillTemplate(cause.message, args)),
    ...describeRemedy(fix, { ...args, ...trial }),
  }
}
