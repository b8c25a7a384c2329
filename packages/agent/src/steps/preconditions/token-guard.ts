import { k3sUnitOf, type Role } from '@drover/protocol'
import { toShortToken } from '../../core/k3s/install/token.ts'
import type { HostReader } from '../../host/host.ts'
import {
  HOST_PATHS,
  k3sSettingsDigest,
  readClaim,
  readCredentialsMarker,
  readK3sStartRecord,
} from '../../host/read/k3s-markers.ts'
import { readClusterTokens } from '../../host/read/tokens.ts'
import { isK3sUp } from '../../host/read/services.ts'
import type { StepContext } from '../shared/step.ts'
import { readChangedFiles } from '../../host/read/changed-files.ts'

type Context = StepContext<'k3s.config'>
type Kind = 'server' | 'agent'

const TOKEN_KINDS_BY_ROLE: Readonly<Record<Role, readonly Kind[]>> = {
  server: ['server', 'agent'],
  agent: ['agent'],
}
const TOKEN_FILES = { server: HOST_PATHS.serverToken, agent: HOST_PATHS.agentToken } as const

/**
 * True if k3s is known to work with this token. A k3s server records the tokens of its last successful start.
 * A k3s agent doesn't, so it must be up, with its settings unchanged since it started.
 */
const isWorking = async (host: HostReader, role: Role, [kind, token]: [Kind, string]): Promise<boolean> => {
  // A server starts with any agent token, so a successful start proves nothing about a token that was edited
  // by hand.
  if (kind === 'agent' && (await readChangedFiles(host, role)).includes(TOKEN_FILES.agent)) return false
  if (role === 'server') return (await readClusterTokens(host))?.[kind] === token
  const isUp = await isK3sUp(host, role, await host.units.state(k3sUnitOf(role)))
  return isUp && (await readK3sStartRecord(host))?.settings === (await k3sSettingsDigest(host, role))
}

const readToken = async (host: HostReader, kind: Kind): Promise<string> =>
  toShortToken((await host.files.text(TOKEN_FILES[kind])) ?? '').trim()

const checkToken = async (
  host: HostReader,
  { params, secrets }: Context,
  kind: Kind,
): Promise<string | null> => {
  const name = `${kind}-token`
  const present = await readToken(host, kind)
  if (present === '' || present === toShortToken(secrets[name] ?? '')) return null
  const hostRevision = (await readCredentialsMarker(host)).held[name] ?? 0
  const orderRevision = params.held?.[name] ?? 0
  if (orderRevision < hostRevision)
    return `the coordinator's ${kind} token is older than the one on this host`
  return orderRevision === hostRevision && (await isWorking(host, params.role, [kind, present]))
    ? `the coordinator's ${kind} token isn't the one that k3s runs with`
    : null
}

/**
 * Returns why the k3s.config step must not overwrite the host's token files, or null if it may. A working
 * token may only be replaced by a token rotation or a snapshot restore.
 */
export const checkTokenOverwrite = async (host: HostReader, context: Context): Promise<string | null> => {
  const claim = await readClaim(host)
  if (claim === null || context.order.incarnation > claim.incarnation) return null
  // Allow any token if k3s hasn't run on the current data. A server whose data was moved away for a restore
  // needs the snapshot's token, which may be older.
  if (!(await host.files.has(HOST_PATHS.wasActive))) return null
  for (const kind of TOKEN_KINDS_BY_ROLE[context.params.role]) {
    const reason = await checkToken(host, context, kind)
    if (reason !== null) return `${reason}, so nothing was written`
  }
  return null
}
