import { formatNameList, NEWEST_KNOWN_K3S_MINOR, type PlanResponse, shellLine } from '@drover/protocol'
import { createFirstReleaseKey } from '../agent-updates/pin-release-key.ts'
import { asProblem, CliError } from '../cli-error.ts'
import { applyPlan, confirm, followOpenRun } from './apply-plan.ts'
import { explainIneffectiveBootOption, offerBootOptionFix } from './boot-options.ts'
import { checkHosts, type SshHost } from './check-hosts.ts'
import { k3sRequirementProblems, machineProblems } from './check-k3s-requirements.ts'
import { chooseCluster, type ClusterRequest, isGrowing, type Target } from './choose-cluster.ts'
import { createEarlyKubeconfig } from './early-kubeconfig.ts'
import { enrolHosts, type EnrolledHost, type Enrolment, withEnrolment } from './enrol-hosts.ts'
import { readHostNetworks } from './host-network.ts'
import { hostsLackingNft, installNft } from './install-nft.ts'
import { importK3sFiles, missingBinaryProblems } from './k3s-files.ts'
import { type Coordinator, findCoordinator } from './login.ts'
import {
  checkNewCoordinator,
  type Machines,
  startNewCoordinator,
  withAdvertiseOnNetwork,
} from './new-coordinator.ts'
import { hasMovedHost, textWithNewAddresses, withKnownLogins } from './moved-hosts.ts'
import { type Overview, renderOverview, warningsCoveredBy } from './overview.ts'
import { type ClusterInputs, planAgain, planCluster } from './plan-cluster.ts'
import { prefetchK3s } from './prefetch-k3s.ts'
import { planProtection } from './protection.ts'
import type { Protection } from './protection-types.ts'
import { asProblemList, type Session, throwProblems } from './session.ts'
import { setNamedSecret } from '../actions/set-named-secret.ts'
import { readSecretValue } from '../input/read-secret-value.ts'
import type { EverydayKubeconfig } from '../direct/everyday-kubeconfig.ts'
import type { Io } from '../io.ts'
import { defaultServerCount } from './spec-text.ts'

/**
 * On a terminal, prompts for the secrets that a plan lacks, because the user couldn't set them before a new
 * coordinator existed. Returns true if any secret was stored.
 */
const askForMissingSecrets = async (
  { progress }: Pick<Session, 'progress'>,
  io: Io,
  { cluster, findings }: PlanResponse,
): Promise<boolean> => {
  const names = findings.flatMap(({ said: { code, args } }) =>
    code === 'finding.secret-missing' ? String(args['name']) : [],
  )
  if (names.length === 0 || !io.isTerminal) return false
  progress.pause()
  io.out(`The spec uses secrets that ${cluster} doesn't have yet.\n`)
  for (const name of names)
    await setNamedSecret(io, { cluster, name, value: await readSecretValue(io, name, {}) })
  progress.resume()
  return true
}

export type UpRequest = ClusterRequest & {
  /** The command line with other hosts. */
  readonly commandLineFor: (names: readonly string[]) => string
}

export type UpResult = {
  readonly coordinator: Coordinator
  readonly target: Target
  readonly hosts: readonly EnrolledHost[]
  /** The kubeconfig that was fetched during the run, or null. */
  readonly earlyKubeconfig: Promise<EverydayKubeconfig | null>
}

const checkRunningK3s = (hosts: readonly SshHost[], { options, commandLineFor }: UpRequest): void => {
  const running = hosts.filter(({ facts }) => facts.hasUnmanagedK3s).map(({ label }) => label)
  if (running.length > 0 && options.adopt !== true)
    throw new CliError(3, `k3s is already running on ${formatNameList(running)}`, {
      remedy: [
        'No host was changed. Drover can adopt that cluster without a restart. Name all its hosts:',
        `  ${commandLineFor(running)} --adopt`,
        'To start afresh instead, delete k3s and its data there, with k3s-uninstall.sh or k3s-agent-uninstall.sh.',
      ].join('\n'),
    })
  const bare = hosts.filter(({ facts }) => !facts.hasUnmanagedK3s && facts.hostId === null)
  if (options.adopt === true && bare.length > 0)
    throw new CliError(
      2,
      `there is no running k3s to adopt on ${formatNameList(bare.map(({ label }) => label))}`,
      {
        remedy: `No host was changed. Adopt the cluster with only its own hosts. Then add the others, without --adopt: ${shellLine(['drover', 'up', ...hosts.map(({ label }) => label)])}`,
      },
    )
}

/**
 * Asks for approval before the first change if the overview covers everything that will happen, and returns
 * true once approved. An adoption, more servers or an edited spec of a running cluster is approved later,
 * with the detailed plan.
 */
const askUpFront = async (session: Session, overview: Overview, isInstalling: boolean): Promise<boolean> => {
  const { io } = session.progress
  const { options, target } = overview
  if (isInstalling) io.out(renderOverview(overview, io.columns))
  if (options.yes === true) return true
  const isEdited =
    target.approved !== null && (target.written ?? target.approved.text) !== target.approved.text
  if (!isInstalling || isEdited || isGrowing(target, options) || options.adopt === true) return false
  await confirm(session, 'Go ahead?', 'No host was changed.')
  return true
}

const stoppedK3sProblems = (hosts: readonly SshHost[]): readonly CliError[] =>
  hosts
    .filter(({ facts }) => facts.hasK3sUnit && !facts.hasUnmanagedK3s && facts.hostId === null)
    .map(
      ({ label }) =>
        new CliError(3, `${label} has a k3s that isn't running`, {
          remedy:
            'To keep its cluster, start it and add --adopt. To delete it and its data, run k3s-uninstall.sh or k3s-agent-uninstall.sh there.',
        }),
    )

const explainVersion = ({ commandLine }: Session, error: unknown): never => {
  const { message, faults, exitCode } = asProblem(error)
  if (!faults.some(({ path }) => path === 'k3s.version')) throw error
  throw new CliError(exitCode, message, {
    faults,
    remedy: `The hosts stay enrolled. Choose a release with --k3s-version TAG, and if they can't download it, add --k3s-binary FILE to: ${commandLine}`,
  })
}

type Stage = {
  readonly coordinator: Coordinator
  readonly target: Target
  readonly isApproved: boolean
  readonly overview: Overview
  readonly enrolment: Enrolment
  readonly isJustEnrolled?: boolean
}

const enrolAndApply = async (
  session: Session,
  { files, options }: UpRequest,
  { coordinator, target, isApproved, overview, enrolment, isJustEnrolled }: Stage,
): Promise<UpResult> => {
  const { io } = coordinator
  const upload = importK3sFiles(io, files).then(() => null, asProblem)
  const hosts = await enrolHosts(session, io, enrolment)
  if (files.length > 0) session.progress.stage('Uploading k3s to the coordinator')
  throwProblems(session, [await upload], 'The hosts stay enrolled.')
  await followOpenRun(session, io, target)
  session.progress.stage('Planning')
  const hasMoved = await hasMovedHost(io, target, hosts)
  // Drover may have changed the spec since the overview, because hosts have connected with new addresses.
  const approved =
    target.approved && (await io.client().call('cluster.spec', { params: { name: target.name } }))
  const inputs: ClusterInputs = {
    target: { ...target, approved },
    hosts,
    files,
    options,
    protection: overview.protection,
    isJustEnrolled,
    coordinatorUrl: enrolment.url ?? coordinator.url,
    withNewAddresses: (text, plan) => textWithNewAddresses(session, { file: target.file, text }, plan),
  }
  const first = await planCluster(io, inputs).catch((error: unknown) => explainVersion(session, error))
  const hasNewSecrets = options.yes !== true && (await askForMissingSecrets(session, io, first))
  const plan = hasNewSecrets ? await planAgain(io, inputs) : first
  const early = createEarlyKubeconfig(io, plan, inputs)
  await applyPlan(session, io, {
    plan,
    onProgress: early.onProgress,
    file: target.file,
    files,
    // The overview didn't mention changed addresses, so approving it doesn't approve them.
    isApproved: options.yes === true || (isApproved && !hasMoved),
    coveredWarnings: options.yes === true ? 'all' : warningsCoveredBy(overview),
    areOwnFirewallsOpen: !options.firewall,
  })
  return { coordinator, target, hosts, earlyKubeconfig: early.result() }
}

/** Plans the hosts' protection, and throws all blockers together with the `earlier` ones. */
const checkBlockers = async (
  session: Session,
  inputs: Parameters<typeof planProtection>[1],
  earlier: readonly CliError[] = [],
): Promise<Protection> => {
  const { hosts, target, options } = inputs
  const protection = await planProtection(session, inputs).catch(asProblemList)
  const unmet = await k3sRequirementProblems(hosts, target, {
    servers: options.servers ?? defaultServerCount(hosts.length),
    version: options.k3sVersion ?? NEWEST_KNOWN_K3S_MINOR,
    wireguard: !(protection instanceof CliError) && protection.wireguard,
  })
  return throwProblems<Protection>(session, [protection, ...earlier, ...unmet])[0] as Protection
}

const withNewCoordinator = async (
  session: Session,
  request: UpRequest,
  machines: Machines,
): Promise<UpResult> => {
  const options = withAdvertiseOnNetwork(request.options, machines)
  const { hosts, networks } = machines
  const expected = await chooseCluster(session, { io: null, known: [] }, request)
  const planned = await checkNewCoordinator(session, machines, options).catch(asProblemList)
  const protection = await checkBlockers(
    session,
    { hosts, networks, target: expected, options },
    planned instanceof CliError ? [planned] : [],
  )
  if (planned instanceof CliError) throw planned
  const overview = { hosts, coordinator: planned, known: new Map(), target: expected, options, protection }
  const wasApproved = await askUpFront(session, overview, true)
  await installNft(session, protection)
  const coordinator = await startNewCoordinator(session, planned, { hosts, options })
  const { io } = coordinator
  prefetchK3s(io, machines.host, overview)
  await createFirstReleaseKey(io)
  return withEnrolment(session, { io, hosts, label: options.label }, async (enrolment) => {
    const target = await chooseCluster(session, { io, known: [...enrolment.known.values()] }, request)
    // An earlier coordinator's data may contain a cluster that the approved overview didn't mention.
    const isApproved = options.yes === true || (wasApproved && target.approved === null)
    // An older coordinator wouldn't know that option of a plan, and an upload of k3s can take minutes.
    const isJustEnrolled =
      planned.release !== null && enrolment.known.size === 0 && request.files.length === 0
    return enrolAndApply(session, request, {
      coordinator,
      target,
      isApproved,
      overview,
      enrolment,
      isJustEnrolled,
    })
  })
}

const checkAndBringUp = async (session: Session, request: UpRequest): Promise<UpResult> => {
  const { names, options, files } = request
  const checked = await checkHosts(session, names, {
    coordinator: options.coordinator,
    findOtherProblems: machineProblems,
    withLogins: (typed) => withKnownLogins(session.progress.io, typed),
  })
  const { hosts } = checked
  const problems = [...stoppedK3sProblems(hosts), ...missingBinaryProblems(files, hosts)]
  if (problems.length > 0) throwProblems(session, [...problems, ...machineProblems(hosts)])
  checkRunningK3s(hosts, request)
  const networks = await readHostNetworks(session, [
    ...hosts,
    ...(checked.coordinator ? [checked.coordinator] : []),
  ])
  const coordinator = await findCoordinator(session, checked, options.recoveryKeyFile)
  if (coordinator === null) {
    const host = checked.coordinator ?? hosts.find(({ facts }) => facts.hasCoordinator) ?? hosts[0]
    return withNewCoordinator(session, request, { host: host as SshHost, hosts, networks })
  }
  const { io, url } = coordinator
  await createFirstReleaseKey(io)
  return withEnrolment(session, { io, hosts, label: options.label }, async (enrolment) => {
    const { known, joins } = enrolment
    const target = await chooseCluster(session, { io, known: [...known.values()] }, request)
    const joining = hosts.filter((host) => (known.get(host)?.cluster ?? null) === null)
    const protection = await checkBlockers(session, { hosts: joining, networks, target, options })
    const overview = { hosts, coordinator: url, known, target, options, protection }
    const isInstalling = joins.length > 0 || hostsLackingNft(protection).length > 0
    const isApproved = await askUpFront(session, overview, isInstalling || protection.firewallReason !== null)
    await installNft(session, protection)
    return enrolAndApply(session, request, { coordinator, target, isApproved, overview, enrolment })
  })
}

/** Takes the hosts to a running cluster. Each stage finds out what is already done, so a rerun continues. */
export const bringUp = (session: Session, request: UpRequest): Promise<UpResult> =>
  checkAndBringUp(session, request).catch(async (error: unknown) => {
    await offerBootOptionFix(session, error, request.options)
    return checkAndBringUp(session, request).catch(explainIneffectiveBootOption)
  })
