// `drover delete host`. Each stage finds out what is already done, so a rerun continues.
import { formatNameList, type HostResponse, type RunResponse } from '@drover/protocol'
import { withRoles } from '@drover/protocol/spec'
import { CliError } from '../cli-error.ts'
import { addressOf } from '../client/urls.ts'
import { awaitReadiness } from '../follow/await-readiness.ts'
import { followRun } from '../follow/follow-run.ts'
import { confirmByTypingName } from '../input/confirm.ts'
import type { Io } from '../io.ts'
import { DRY_RUN_NOTICE, printResult } from '../output.ts'
import { overrideIo } from '../override-io.ts'
import { sanitizeText } from '../sanitize-text.ts'
import type { SshHost } from './check-hosts.ts'
import { currentProfile } from './login.ts'
import { hasAddress } from './moved-hosts.ts'
import { planRemoval, type Removal, type RemovalOptions } from './plan-removal.ts'
import { type Session, withSession } from './session.ts'
import { editSpecFile, prepareContexts } from './update-local-files.ts'
import { logInForWipe, UNINSTALL_COMMAND, wipeHost } from './wipe-host.ts'

export type RetireOptions = RemovalOptions & {
  readonly confirm?: string
  readonly yes?: true
  readonly file?: string
  readonly dryRun?: true
}

/** A login, or the reason why the host can't be wiped. */
type Login = SshHost | string

const hasCoordinator = (io: Io, host: HostResponse, login: Login): boolean => {
  if (typeof login !== 'string') return login.facts.hasCoordinator
  const url = currentProfile(io)?.url
  return url !== undefined && !url.includes('//127.') && hasAddress(host, addressOf(url).ip)
}

const chooseLogin = async (session: Session, host: HostResponse): Promise<Login> => {
  const { name, cluster } = host
  const login = await logInForWipe(session, host)
  if (!hasCoordinator(session.progress.io, host, login)) return login
  if (cluster === null) return 'it has the coordinator'
  throw new CliError(3, `${name} has the coordinator, with all keys and backups, so nothing was changed`, {
    remedy: `Move the coordinator first: see docs/guides/disaster-recovery.md#a-planned-move. Then remove it from ${name}: sudo drover-coordinator install --uninstall --purge\nTo keep the coordinator there, remove ${name} from the spec, and apply that.`,
  })
}

const demotionLines = ({ change: { servers, toAgents } }: Removal): readonly string[] =>
  toAgents.length === 1 && servers.length % 2 === 1
    ? [
        `${formatNameList(toAgents)} becomes an agent, because an even number of servers tolerates no more failures than one fewer.`,
        `To promote an agent instead, add --servers ${String(servers.length)}.`,
      ]
    : []

const describeRest = (name: string, login: Login, removal: Removal | null): string => {
  const wipe =
    typeof login === 'string'
      ? `leave the Drover agent and its copies of backups on ${name}, because ${login}`
      : `remove the Drover agent from ${login.label}, with its keys and its copies of backups`
  const steps = [wipe, `revoke the key of ${name}`].map((step) => `  - ${step}`)
  const intro =
    removal === null ? ['Drover will:'] : ['', ...demotionLines(removal), 'After this plan, Drover will:']
  return sanitizeText([...intro, ...steps, '', ''].join('\n'))
}

/** The local files change at once, because an interrupted command doesn't see the run end. */
const updateLocalFiles = async (io: Io, { cluster, change }: Removal, named?: string): Promise<string> => {
  const { name, members, template } = cluster
  const { servers, toServers, toAgents, removed } = change
  const staying = new Set([...servers, ...toServers]).difference(new Set([...toAgents, ...removed]))
  const after = members
    .filter(({ host }) => !removed.includes(host))
    .map((member) => ({ ...member, role: staying.has(member.host) ? 'server' : 'agent' }) as const)
  const contexts = await prepareContexts(io, cluster, removed)({ ...cluster, members: after })
  if (template !== undefined) return contexts
  const file = named ?? `${name}.yaml`
  return `${contexts}${await editSpecFile(io, { cluster: name, file }, (spec) => withRoles(spec, change))}`
}

const leaveCluster = async (io: Io, removal: Removal, { file }: RetireOptions): Promise<RunResponse> => {
  const { plan } = removal
  const approve = () =>
    io.client().call('forecast.approve', { params: { id: plan.id }, body: { hash: plan.hash } })
  const { id } = removal.run ?? (await approve())
  io.out(sanitizeText(`Following run ${id}.\n${await updateLocalFiles(io, removal, file)}`))
  return followRun(overrideIo(io, { hasMoreToDo: true }), { id, plan })
}

/**
 * Returns true if the host is wiped, and throws if an announced wipe fails. The key is revoked either way, so
 * that a host can't keep its access by resisting.
 */
const wipeAndRevoke = async (session: Session, name: string, login: Login): Promise<boolean> => {
  const { io } = session.progress
  const failure = typeof login === 'string' ? login : await wipeHost(session, login)
  await io.client().call('host.remove', { params: { name } })
  session.ifInterrupted(`${name} is removed, and its key is revoked.`)
  if (failure === null) {
    io.out(`${name} is wiped, and its key is revoked.\n`)
    return true
  }
  const problem = `${name} is removed and its key is revoked, but Drover hasn't wiped it: ${failure}`
  const remedy = `To remove the Drover agent and its copies of backups, run this on the host: sudo ${UNINSTALL_COMMAND}`
  if (typeof login !== 'string') throw new CliError(3, problem, { remedy })
  io.out(sanitizeText(`${problem}.\n${remedy}\n`))
  return false
}

const retire = async (
  io: Io,
  { session, host }: { readonly session: Session; readonly host: HostResponse },
  options: RetireOptions,
): Promise<void> => {
  const { name, cluster } = host
  const { confirm, yes, dryRun } = options
  const login = await chooseLogin(session, host)
  const removal = cluster === null ? null : await planRemoval(io, { ...host, cluster }, options)
  const result = { name, plan: removal?.plan ?? null, run: null, isWiped: false }
  io.out(describeRest(name, login, removal))
  if (dryRun === true) return printResult(io, result, `${DRY_RUN_NOTICE}\n`)
  await confirmByTypingName(io, { name, warning: "This can't be undone.", given: confirm ?? (yes && name) })
  session.ifInterrupted(`${name} isn't retired yet.`)
  const run = removal && (await leaveCluster(io, removal, options))
  printResult(io, { ...result, run, isWiped: await wipeAndRevoke(session, name, login) })
  if (cluster !== null) await awaitReadiness(io, cluster)
}

/** Takes a host out of its cluster with its volumes, wipes it, and revokes its key. */
export const retireHost = async (
  io: Io,
  name: string,
  { commandLine, ...options }: RetireOptions & { readonly commandLine: string },
): Promise<void> => {
  const host = await io.client().call('host.read', { params: { name } })
  await withSession(io, { options: {}, commandLine }, (session) => retire(io, { session, host }, options))
}
