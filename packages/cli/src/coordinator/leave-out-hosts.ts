import { shellLine } from '@drover/protocol'
import { asProblem, CliError } from '../cli-error.ts'
import type { Destination } from '../ssh/destination.ts'
import type { SshHost } from '../up/check-hosts.ts'
import type { Session } from '../up/session.ts'

/** Applies `--without`. */
export const leaveOutHosts = (
  all: readonly Destination[],
  without: readonly string[] = [],
): readonly Destination[] => {
  if (all.length === 0) return all
  const names = all.map(({ text }) => text)
  const unknown = without.find((name) => !names.includes(name))
  if (unknown !== undefined)
    throw new CliError(2, `--without ${unknown} isn't one of the hosts to search`, {
      remedy: `Name it as in this list: ${names.join(', ')}`,
    })
  const rest = all.filter(({ text }) => !without.includes(text))
  if (rest.length > 0) return rest
  throw new CliError(2, '--without leaves no host to search', {
    remedy: 'Name other hosts: drover coordinator restore root@HOST',
  })
}

/**
 * Returns a `.catch` handler for an error that is based on what these hosts report. The handler adds the
 * command that skips the hosts with `--without`.
 */
export const suggestLeavingOut =
  ({ commandLine }: Pick<Session, 'commandLine'>, hosts: readonly SshHost[]) =>
  (error: unknown): never => {
    const { exitCode, message, remedy } = asProblem(error)
    const option = shellLine(['--without', ...hosts.map(({ label }) => label)])
    const subject = hosts.length === 1 ? 'that host is' : 'those hosts are'
    throw new CliError(exitCode, message, {
      remedy: `${remedy}\nIf ${subject} faulty or compromised: ${commandLine} ${option}`,
    })
  }
