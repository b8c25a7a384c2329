import type { Role } from '../base/ids.ts'
import { k3sUnitOf } from '../k3s/paths.ts'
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
export type CauseContext = {
  readonly cluster: string
  readonly host?: string | undefined
  /** The name of the host's Node, if it differs from the host's name. */
  readonly node?: string | undefined
  readonly role?: Role | undefined
  readonly subject?: string | undefined
  readonly fix?: CauseFix | undefined
}

/** The texts of a cause. `remedy` includes the command, or says that Drover can't fix it. */
export type CauseText = {
  readonly message: string
  readonly remedy: string | null
  readonly command: string | null
}

const remedyOf = ({ advice, command }: CauseFix): string | null => {
  if (command === undefined) return advice === undefined ? null : `Drover can't fix this: ${advice}.`
  return advice === undefined
    ? `To fix it, run \`${command}\`.`
    : `To fix it, ${advice}, then run \`${command}\`.`
}

/** Formats the message and remedy for a reason. */
export const describeCause = (reason: string, context: CauseContext): CauseText => {
  const { cluster, host = 'a host', role = 'server', subject = 'unknown' } = context
  const values: Readonly<Record<string, string>> = {
    cluster,
    host,
    node: context.node ?? host,
    subject,
    reason,
    unit: k3sUnitOf(role),
  }
  const fill = (text: string): string =>
    text.replaceAll(/\{(\w+)\}/g, (all, key: string) => values[key] ?? all)
  const cause = (Object.hasOwn(CAUSES, reason) ? CAUSES[reason] : undefined) ?? UNKNOWN_CAUSE
  const fix = context.fix ?? cause
  const remedy = remedyOf(fix)
  return {
    message: ensureFullStop(fill(cause.message)),
    remedy: remedy === null ? null : fill(remedy),
    command: fix.command === undefined ? null : fill(fix.command),
  }
}
