import { isIP } from 'node:net'
import { type ClusterResponse, formatNameList, type HostResponse, type PlanResponse } from '@drover/protocol'
import { isHostFree, lacksSuccessor } from '@drover/protocol/summary'
import { executePlan } from '../actions/execute-plan.ts'
import { continueRecovery, readClusterRecovery } from '../actions/follow-recovery.ts'
import { offerToEndHold } from '../actions/recovery-consent.ts'
import { type BoxOptions, planBoxReplacement } from '../actions/replace-box.ts'
import { withFetchedBackup } from '../actions/wait-for-fetch.ts'
import { CliError } from '../cli-error.ts'
import { nameArgument } from '../input/arguments.ts'
import { shouldFollow } from '../input/shared-options.ts'
import type { Io } from '../io.ts'
import { printResult } from '../output.ts'
import { fetchCluster } from '../queries/resources.ts'
import { parseDestination } from '../ssh/destination.ts'
import { checkHosts } from './check-hosts.ts'
import { enrolHosts, withEnrolment } from './enrol-hosts.ts'
import { rememberNewNames } from './remember-new-names.ts'
import type { Session } from './session.ts'
import { prepareLocalFiles } from './update-local-files.ts'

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
  readonly with: readonly string[]
  readonly shrink?: boolean
  readonly file?: string
  readonly enrol: (login: string) => Promise<string>
}

const askForReplacement = async (io: Io, name: string): Promise<string> => {
  const free = (await io.client().call('host.list')).filter((host) => isHostFree(host) && host.online)
  const choices = free.length === 0 ? '' : `a free host, such as ${free[0]?.name ?? ''}, `
  const answer = await io.ask(
    `What replaces ${name}? Enter ${choices}a new machine's ssh login, such as root@10.0.0.14, or nothing to go on without: `,
  )
  return answer?.trim() ?? ''
}

type Loss = { readonly names: readonly string[]; readonly cluster: ClusterResponse }

/** Returns the hosts that take the lost ones' places. With too few, the cluster goes on without the others. */
const askForSuccessors = async (
  io: Io,
  { names }: Loss,
  options: ReplaceOptions,
): Promise<readonly string[]> => {
  const { yes, with: given } = options
  if (yes === true) {
    const command = `drover replace host ${[...names, ...given.map((one) => `--with ${one}`)].join(' ')}`
    throw new CliError(
      3,
      `no free host can take the place of ${formatNameList(names)}, so its cluster is unchanged`,
      {
        remedy: `Name one with --with HOST, or go on with the hosts that remain: ${command} --shrink --yes --wait`,
      },
    )
  }
  const answers = [...given]
  for (const name of io.isTerminal ? names.slice(given.length) : [])
    answers.push(await askForReplacement(io, name))
  return answers.filter((answer) => answer !== '').map(parseReplacement)
}

const enrolEach = async (successors: readonly string[], { enrol }: ReplaceOptions): Promise<string[]> => {
  const names: string[] = []
  for (const one of successors) names.push(isLogin(one) ? await enrol(one) : one)
  return names
}

const planRecovery = async (io: Io, loss: Loss, options: ReplaceOptions): Promise<PlanResponse> => {
  const { name } = loss.cluster
  const planWith = async (successors: readonly string[], shrink = false): Promise<PlanResponse> => {
    const body = {
      hosts: [...loss.names],
      with: await enrolEach(successors, options),
      ...(shrink && { shrink }),
    }
    const plan = await withFetchedBackup(io, name, () =>
      io.client().call('cluster.recover', { params: { name }, body }),
    )
    printResult(io, { plan, run: null })
    return plan
  }
  // Planning comes before enrolling, so that a host that isn't lost is refused without any change.
  const first = await planWith(options.with.filter((one) => !isLogin(one)))
  const plan = options.with.some(isLogin) && !first.quiet ? await planWith(options.with) : first
  if (!lacksSuccessor(plan) || options.with.length >= loss.names.length) return plan
  return planWith(options.shrink === true ? options.with : await askForSuccessors(io, loss, options), true)
}

/** Without a successor, only the box itself can take its place, after a reinstall. */
const planBox = async (io: Io, loss: Loss, options: ReplaceOptions): Promise<PlanResponse> => {
  const [name = ''] = loss.names
  const cluster = loss.cluster.name
  const [successor] = await enrolEach(options.with, options)
  if (successor !== undefined) return planBoxReplacement(io, { dead: name, successor, cluster }, options)
  const body = { hosts: [name], with: [] }
  const request = () => io.client().call('cluster.recover', { params: { name: cluster }, body })
  const plan = options.restore === false ? null : await withFetchedBackup(io, cluster, request)
  if (plan?.findings.some(({ said }) => said.code === 'finding.takes-name') === true) return plan
  throw new CliError(2, `which box takes the place of ${name}?`, {
    remedy: `Find it with drover get hosts, then run: drover replace host ${name} --with NAME`,
  })
}

const planReplacement = async (io: Io, loss: Loss, options: ReplaceOptions): Promise<PlanResponse> => {
  const { template, members } = loss.cluster
  const isBox = template !== undefined && members.length === 1
  if (!isBox && (options.restore === false || options.confirm !== undefined))
    throw new CliError(2, "--no-restore and --confirm are only for the box of a template's cluster", {
      remedy: 'Leave them out.',
    })
  const isLostBox = isBox && members.some(({ host, online }) => host === loss.names[0] && !online)
  return (isLostBox ? planBox : planRecovery)(io, loss, options)
}

const readLoss = async (io: Io, hosts: readonly HostResponse[]): Promise<Loss> => {
  const names = hosts.map(({ name }) => name)
  const [name = ''] = names
  const owner = hosts[0]?.cluster ?? hosts[0]?.replacedIn
  if (owner !== undefined) return { names, cluster: await fetchCluster(io, owner) }
  throw new CliError(1, `${name} isn't in a cluster (resource.conflict)`, {
    remedy: `If it's permanently lost, run drover delete host ${name}`,
    code: 'resource.conflict',
  })
}

/**
 * Plans the recovery from the loss of these hosts, and follows it once it is approved. Running it again
 * continues.
 */
export const replaceHosts = async (
  io: Io,
  names: readonly string[],
  options: ReplaceOptions,
): Promise<void> => {
  const hosts = await Promise.all(names.map((name) => io.client().call('host.read', { params: { name } })))
  const loss = await readLoss(io, hosts)
  const { cluster } = loss
  const earlier = await readClusterRecovery(io, cluster.name)
  const isBegun = ({ name, online, replacedIn }: HostResponse): boolean =>
    earlier?.hosts.includes(name) === true && (online || replacedIn !== undefined)
  if (earlier?.state === 'open' && hosts.every(isBegun)) {
    await offerToEndHold(io, options)
    return continueRecovery(io, earlier)
  }
  const plan = await planReplacement(io, loss, options)
  if (plan.quiet) {
    await offerToEndHold(io, options)
    return io.out(`${formatNameList(names)} ${names.length === 1 ? 'is' : 'are'} replaced.\n`)
  }
  // The typed name has confirmed an empty start.
  const confirmed = options.restore === false ? { yes: true, wait: true } : {}
  const updateFiles = await prepareLocalFiles(io, cluster, { lost: names, file: options.file })
  let updates = ''
  const onApproved = async (): Promise<void> => {
    rememberNewNames(io, plan)
    if (cluster.template !== undefined)
      io.out(`Keep ${formatNameList(names)} off. To revoke its key: drover delete host ${names[0] ?? ''}\n`)
    updates = await updateFiles()
    io.out(updates)
  }
  await executePlan(io, plan, { ...options, ...confirmed, onApproved })
  // By now, the run's output has scrolled it off the screen.
  if (shouldFollow(io, options)) io.out(updates)
}
