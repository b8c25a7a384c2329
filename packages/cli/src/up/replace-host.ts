import { isIP } from 'node:net'
import type { ClusterResponse, HostResponse, PlanResponse, RouteInput } from '@drover/protocol'
import { executePlan } from '../actions/execute-plan.ts'
import {
  describeVolumeLosses,
  finishLastRun,
  followLastRun,
  recoverVolumes,
} from '../actions/recover-volumes.ts'
import { type BoxOptions, planBoxReplacement } from '../actions/replace-box.ts'
import { withFetchedBackup } from '../actions/wait-for-fetch.ts'
import { CliError } from '../cli-error.ts'
import { nameArgument } from '../input/arguments.ts'
import { shouldFollow } from '../input/shared-options.ts'
import type { Io } from '../io.ts'
import { printResult } from '../output.ts'
import { parseDestination } from '../ssh/destination.ts'
import { checkHosts } from './check-hosts.ts'
import { enrolHosts, withEnrolment } from './enrol-hosts.ts'
import type { Session } from './session.ts'
import { describeSpecChange } from './spec-change.ts'

const isLogin = (text: string): boolean => /[@:]/.test(text) || isIP(text) !== 0

/** Accepts the name of an enrolled host, or an ssh login. */
export const parseReplacement = (text: string): string =>
  isLogin(text) ? parseDestination(text).text : nameArgument(text)

/** Enrols a machine, and returns its name as a host. */
export const enrolOverSsh = async (session: Session, login: string, io: Io): Promise<string> => {
  const { hosts } = await checkHosts(session, [login], {})
  const [enrolled] = await withEnrolment(session, { io, hosts, label: [] }, (one) =>
    enrolHosts(session, io, one),
  )
  session.progress.pause()
  return enrolled?.host.name ?? login
}

export type ReplaceOptions = BoxOptions & {
  readonly with?: string | undefined
  readonly shrink?: boolean
  readonly enrol: (login: string) => Promise<string>
}

const askForReplacement = async (io: Io, name: string): Promise<string> => {
  const free = (await io.client().call('host.list')).filter(
    ({ cluster, online }) => cluster === null && online,
  )
  const choices = free.length === 0 ? '' : `a free host, such as ${free[0]?.name ?? ''}, `
  const answer = await io.ask(
    `What replaces ${name}? Enter ${choices}a new machine's ssh login, such as root@10.0.0.14, or nothing to go on without: `,
  )
  return answer?.trim() ?? ''
}

const NEEDS_SUCCESSOR: readonly string[] = ['finding.lost-named', 'finding.no-server']

/** Returns the host that takes the lost one's place, or null if the cluster goes on without one. */
const chooseSuccessor = async (io: Io, name: string, options: ReplaceOptions): Promise<string | null> => {
  const { yes, shrink } = options
  const given = options.with ?? (io.isTerminal && !yes && !shrink ? await askForReplacement(io, name) : '')
  if (given !== '') return isLogin(given) ? options.enrol(given) : nameArgument(given)
  if (shrink || !yes) return null
  throw new CliError(3, `no free host can take the place of ${name}, so its cluster is unchanged`, {
    remedy: `Name one with --with HOST, or go on with the hosts that remain: drover replace host ${name} --shrink --yes --wait`,
  })
}

/** The only server had the cluster's data, so its successor or an agent gets the newest backup. */
const planRestore = async (
  io: Io,
  { name, members }: ClusterResponse,
  successor: string | null,
): Promise<PlanResponse> => {
  const onto = successor ?? members.find(({ online }) => online)?.host
  if (onto === undefined)
    throw new CliError(3, `no host of ${name} is left; nothing was changed`, {
      remedy: "Add --with and a free host, or a new machine's ssh login.",
    })
  const request = { params: { name }, body: { snapshot: null, onto } }
  return withFetchedBackup(io, name, () => io.client().call('snapshot.restore', request))
}

type Loss = { readonly name: string; readonly cluster: ClusterResponse }

const planMemberReplacement = async (
  io: Io,
  { name, cluster }: Loss,
  options: ReplaceOptions,
): Promise<PlanResponse> => {
  const planWith = (body: RouteInput<'host.replace'>['body']): Promise<PlanResponse> =>
    io.client().call('host.replace', { params: { name }, body })
  const given = options.with
  const isEnrolled = given !== undefined && !isLogin(given)
  // Planning comes before enrolling, so that a host that isn't lost is refused without any change.
  const first = await planWith(isEnrolled ? { with: given } : {})
  printResult(io, { plan: first, run: null })
  if (cluster.members.every(({ host, role }) => (role === 'server') === (host === name)))
    return planRestore(io, cluster, await chooseSuccessor(io, name, options))
  const lacksSuccessor = first.findings.some(({ said }) => NEEDS_SUCCESSOR.includes(said.code))
  if (isEnrolled || (given === undefined && !lacksSuccessor)) return first
  const successor = await chooseSuccessor(io, name, options)
  return planWith(successor === null ? { shrink: true } : { with: successor })
}

const planReplacement = async (io: Io, loss: Loss, options: ReplaceOptions): Promise<PlanResponse> => {
  const { name, cluster } = loss
  const given = options.with
  if (cluster.template === undefined || cluster.members.length > 1) {
    if (options.restore !== false && options.confirm === undefined)
      return planMemberReplacement(io, loss, options)
    throw new CliError(2, "--no-restore and --confirm are only for the box of a template's cluster", {
      remedy: 'Leave them out.',
    })
  }
  if (given === undefined)
    throw new CliError(2, `which box takes the place of ${name}?`, {
      remedy: `Find it with drover get hosts, then run: drover replace host ${name} --with NAME`,
    })
  const successor = isLogin(given) ? await options.enrol(given) : given
  return planBoxReplacement(io, { dead: name, successor, cluster: cluster.name }, options)
}

const readCluster = (io: Io, name: string): Promise<ClusterResponse> =>
  io.client().call('cluster.read', { params: { name } })

const continueReplacement = async (io: Io, cluster: string, options: ReplaceOptions): Promise<void> => {
  const run = await finishLastRun(io, cluster)
  await recoverVolumes(io, cluster, { ...options, awaitsEarlier: run?.kind === 'restore-volumes' })
}

/** Returns the host's cluster, or null if an earlier command has taken the host out of it. */
const findClusterToChange = async (
  io: Io,
  name: string,
  options: ReplaceOptions,
): Promise<ClusterResponse | null> => {
  const read = (): Promise<HostResponse> => io.client().call('host.read', { params: { name } })
  const before = await read()
  const { replacedIn } = before
  if (replacedIn !== undefined) await followLastRun(io, replacedIn)
  const { cluster } = replacedIn === undefined ? before : await read()
  if (cluster !== null) return readCluster(io, cluster)
  // The coordinator explains why a free host can't be replaced.
  if (replacedIn === undefined)
    await executePlan(io, await io.client().call('host.replace', { params: { name }, body: {} }), options)
  else await continueReplacement(io, replacedIn, options)
  return null
}

/** Replaces a lost host, and restores its volumes. Running it again continues. */
export const replaceHost = async (io: Io, name: string, options: ReplaceOptions): Promise<void> => {
  const cluster = await findClusterToChange(io, name, options)
  if (cluster === null) return io.out(`${name} is replaced.\n`)
  const isEmpty = options.restore === false
  const restores = !isEmpty && shouldFollow(io, options)
  const afterwards = restores ? await describeVolumeLosses(io, cluster.name, [name]) : ''
  const plan = await planReplacement(io, { name, cluster }, options)
  // The typed name has confirmed an empty start.
  await executePlan(io, plan, { ...options, afterwards, ...(isEmpty ? { yes: true, wait: true } : {}) })
  io.out(
    cluster.template === undefined
      ? describeSpecChange(cluster, await readCluster(io, cluster.name))
      : `Keep ${name} off. To revoke its key: drover delete host ${name}\n`,
  )
  if (restores) await recoverVolumes(io, cluster.name, options)
}
