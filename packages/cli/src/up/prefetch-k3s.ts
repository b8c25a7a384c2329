import { NEWEST_KNOWN_K3S_MINOR } from '@drover/protocol'
import { nullOnCliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import type { SshHost } from './check-hosts.ts'
import type { Overview } from './overview.ts'

/**
 * Has a new coordinator download k3s while the hosts are enrolled. That pays only if its own host will
 * install that release. A failure is left for the plan to report.
 */
export const prefetchK3s = (
  io: Io,
  own: SshHost,
  { hosts, target, options }: Pick<Overview, 'hosts' | 'target' | 'options'>,
): void => {
  const isDownloaded = target.written === null && options.adopt !== true && options.k3sBinary.length === 0
  if (!isDownloaded || !hosts.includes(own)) return
  const body = { version: options.k3sVersion ?? NEWEST_KNOWN_K3S_MINOR, arch: own.facts.arch }
  void io.client().call('artifact.prefetch', { body }).catch(nullOnCliError)
}
