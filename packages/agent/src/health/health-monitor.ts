import {
  errorMessageOf,
  HEALTH_CHECKS,
  type HealthCheck,
  type ReportedFacts,
  type Role,
} from '@drover/protocol'
import { REPORT_INCOMPLETE } from '@drover/protocol/health'
import type { ReportScope } from '../core/applications/fit-report.ts'
import { normalizeK3sFlags } from '../core/k3s/settings/flags.ts'
import { readK3sRole } from '../facts/readers/k3s.ts'
import type { HostReader } from '../host/host.ts'
import { KUBELET_CERTIFICATE } from '../host/kube.ts'
import { HOST_PATHS, readClaim } from '../host/read/k3s-markers.ts'
import { nodeNameFromCertificate } from '../host/read/kubelet.ts'
import { withTimeout } from '../host/poll.ts'
import { createApplicationCheck } from './applications/check-applications.ts'
import { type CheckRunner, createCheckRunner } from './check-runner.ts'
import {
  type CheckOutcome,
  type CheckResult,
  type HostContext,
  type K3sContext,
  PASSED,
  unknown,
  worstOf,
} from './check.ts'
import { createDiskSpeedCheck } from './checks/disk-speed.ts'
import { createMemoryCheck } from './checks/memory.ts'
import type { HealthProbes } from './probes.ts'
import { createAdmissionCheck } from './checks/admission.ts'
import { checkApi, createEndpointCheck, createWritesCheck } from './checks/api.ts'
import { checkBoot, createInstallationCheck } from './checks/installation.ts'
import { createComponentsCheck } from './checks/components.ts'
import { createDnsCheck } from './checks/dns.ts'
import { checkNode } from './checks/node.ts'
import { createPodNetworkCheck } from './checks/pod-network.ts'
import { checkDisk, checkInodes, checkSqlite } from './checks/resources.ts'
import type { DiagnoseK3s } from './diagnose-k3s.ts'
import { openKubeApi } from './kube-api.ts'
import { createWarmUp, type WarmUp } from './warm-up.ts'
import { readServiceFlags } from '../host/read/k3s-settings.ts'
import { createRepeatedErrorReader, type RepeatedErrorReader } from './repeated-error-reader.ts'

/**
 * All values are in ms. Rounds are normally `rest` apart, but `soon` apart while k3s isn't up and for a
 * period of `watch` after a change or a miss. `request` leaves time to report within the coordinator's 20 s
 * wait, and `timeout` outlasts the admission check's request.
 */
const TIMING = { rest: 15_000, soon: 5_000, watch: 12_000, timeout: 40_000, request: 16_000, notify: 200 }

const SERVER_CHECKS: readonly HealthCheck[] = ['api', 'writes', 'admission', 'components', 'applications']

/** The `disk` check reports this, because an unknown `k3s` would stop all checks of a running k3s. */
const unreadableJournal = (error: unknown): CheckResult =>
  unknown('CheckError', { evidence: `k3s's journal can't be read: ${errorMessageOf(error)}` })

const createHostChecks = (
  monotonic: () => number,
): readonly (readonly [
  HealthCheck,
  (context: HostContext, errors: RepeatedErrorReader) => Promise<CheckOutcome>,
])[] => {
  const checkDiskSpeed = createDiskSpeedCheck(monotonic)
  return [
    ['boot', checkBoot],
    [
      'disk',
      async (context, errors) => [
        worstOf([
          await checkDisk(context),
          await checkSqlite(context, await errors(context).catch(() => [])),
        ]),
        await errors(context).then(() => PASSED, unreadableJournal),
        await checkDiskSpeed(context),
      ],
    ],
    ['inodes', checkInodes],
    ['memory', createMemoryCheck(monotonic)],
  ]
}

type K3sCheck = (context: K3sContext, isRequested: boolean) => Promise<CheckOutcome>

const createK3sChecks = (applications: K3sCheck): readonly (readonly [HealthCheck, K3sCheck])[] => [
  ['installation', createInstallationCheck()],
  ['api', checkApi],
  ['endpoint', createEndpointCheck()],
  ['writes', createWritesCheck()],
  ['admission', createAdmissionCheck()],
  ['components', createComponentsCheck()],
  ['node', checkNode],
  ['podNetwork', createPodNetworkCheck()],
  ['dns', createDnsCheck()],
  ['applications', applications],
]

/** Runs the health checks in the background, and holds their latest results. */
export type HealthMonitor = {
  /** Returns the `health` fact, without waiting for any check. */
  readonly read: () => Promise<ReportedFacts['health']>
  readonly readApplications: () => ReportedFacts['applications']
  readonly setApplicationScope: (scope: ReportScope) => void
  /** Runs every check now. Resolves when they have finished, or after 16 s. */
  readonly checkNow: () => Promise<void>
  /**
   * Drops the results from before a step that started k3s. Otherwise the planner would restart k3s again for
   * a fault that the step has just fixed.
   */
  readonly onStepEnd: () => void
  readonly stop: () => void
}

export type HealthMonitorOptions = {
  readonly host: HostReader
  readonly probes: HealthProbes
  readonly diagnoseK3s: DiagnoseK3s
  readonly monotonic: () => number
  /** Called shortly after a result has changed. */
  readonly onChange: () => void
  readonly onError: (error: unknown) => void
}

type State = HealthMonitorOptions & {
  readonly runners: Readonly<Record<HealthCheck, CheckRunner>>
  readonly hostChecks: ReturnType<typeof createHostChecks>
  readonly k3sChecks: ReturnType<typeof createK3sChecks>
  readonly warmUp: WarmUp
  readonly errors: RepeatedErrorReader
  /** Null outside a cluster. */
  role: Role | null
  upSince: number | null
}

const runsOn = (role: Role, name: HealthCheck): boolean => role === 'server' || !SERVER_CHECKS.includes(name)

/** After an uninstall by hand there is no unit, so the role is the last known one. */
const readRole = async ({ host, role }: State): Promise<Role | null> => {
  if ((await readClaim(host)) === null) return null
  const installed = (await readK3sRole(host)) ?? role
  return installed ?? ((await host.files.has(HOST_PATHS.serverToken)) ? 'server' : 'agent')
}

const readK3sContext = async (context: HostContext, time: Pick<K3sContext, 'now' | 'upSince'>) => {
  const { host, probes, role } = context
  const flags = await readServiceFlags(host, role)
  return {
    ...context,
    ...time,
    api: await openKubeApi(host, probes, role),
    settings: normalizeK3sFlags(flags),
    nodeName: nodeNameFromCertificate((await host.files.text(KUBELET_CERTIFICATE)) ?? ''),
  }
}

const checkK3s = async ({ diagnoseK3s, errors }: State, context: HostContext): Promise<CheckResult> => {
  const result = { ...(await diagnoseK3s(context.host, context.role)), graceMs: 0 }
  const [evidence] = result.status === 'passed' ? await errors(context).catch(() => []) : []
  return evidence === undefined ? result : { ...result, reason: 'RepeatedError', evidence }
}

const runK3sChecks = async (state: State, context: HostContext, isRequested: boolean): Promise<void> => {
  const { runners, warmUp } = state
  const { role } = context
  await runners.k3s.run(() => checkK3s(state, context), isRequested)
  warmUp.observe(runners.k3s.result(), state.monotonic())
  const checks = state.k3sChecks.filter(([name]) => runsOn(role, name))
  if (runners.k3s.result()?.status !== 'passed') {
    state.upSince = null
    for (const [name] of checks) runners[name].reset(unknown('K3sNotUp'))
    return
  }
  const now = state.monotonic()
  const time = { now, upSince: (state.upSince ??= now) }
  let shared: Promise<K3sContext> | undefined
  await Promise.all(
    checks.map(([name, check]) =>
      runners[name].run(async () => {
        const outcome = await check(await (shared ??= readK3sContext(context, time)), isRequested)
        return [outcome].flat().map((result) => warmUp.excuse(result, now))
      }, isRequested),
    ),
  )
}

const runRound = async (state: State, isRequested: boolean): Promise<void> => {
  const role = await readRole(state)
  if (role !== state.role) for (const name of HEALTH_CHECKS) state.runners[name].reset()
  state.role = role
  if (role === null) return
  const context = { host: state.host, probes: state.probes, role }
  await Promise.all([
    ...state.hostChecks.map(([name, check]) =>
      state.runners[name].run(() => check(context, state.errors), isRequested),
    ),
    runK3sChecks(state, context, isRequested),
  ])
}

const resultsOf = ({ role, runners }: State, isReportComplete: boolean): ReportedFacts['health'] => {
  if (role === null) return null
  const results = HEALTH_CHECKS.map((name) => [name, runners[name].result()] as const)
  const health = Object.fromEntries(results.filter(([, result]) => result !== undefined))
  return health['applications']?.status === 'passed' && !isReportComplete
    ? { ...health, applications: unknown(REPORT_INCOMPLETE) }
    : health
}

const createRunners = (
  options: Omit<Parameters<typeof createCheckRunner>[0], 'timeoutMs'>,
): State['runners'] =>
  Object.fromEntries(
    HEALTH_CHECKS.map((name) => [name, createCheckRunner({ ...options, timeoutMs: TIMING.timeout })]),
  ) as State['runners']

const readStartTime = async (host: HostReader): Promise<number | undefined> =>
  (await host.files.stat(HOST_PATHS.started).catch(() => null))?.modifiedMs

/** Starts the health checks. Outside a cluster it only polls whether the host has joined one. */
export const startHealthMonitor = (options: HealthMonitorOptions): HealthMonitor => {
  const { host, monotonic } = options
  let lastRoundAt = Number.NEGATIVE_INFINITY
  let watchUntil = 0
  let notifyTimer: NodeJS.Timeout | undefined
  const onMiss = (): void => {
    watchUntil = monotonic() + TIMING.watch
  }
  const notify = (): void => {
    notifyTimer ??= setTimeout(() => {
      notifyTimer = undefined
      options.onChange()
    }, TIMING.notify)
  }
  const onChange = (): void => {
    onMiss()
    notify()
  }
  const runners = createRunners({ monotonic, onChange, onMiss })
  const applications = createApplicationCheck(notify)
  const state: State = {
    ...options,
    runners,
    hostChecks: createHostChecks(monotonic),
    k3sChecks: createK3sChecks(applications.check),
    warmUp: createWarmUp(),
    errors: createRepeatedErrorReader(monotonic),
    role: null,
    upSince: null,
  }
  const round = (isRequested: boolean): Promise<void> => {
    lastRoundAt = monotonic()
    return runRound(state, isRequested).catch((error: unknown) => {
      // The round has failed, so reset the old results, which would otherwise be reported as current.
      for (const name of HEALTH_CHECKS) if (runners[name].result()) runners[name].reset(unknown('CheckError'))
      options.onError(error)
    })
  }
  const tick = (): void => {
    const isWatching = monotonic() < watchUntil || (state.role !== null && state.upSince === null)
    if (isWatching || monotonic() - lastRoundAt > TIMING.rest - TIMING.soon / 2) void round(false)
  }
  const ticker = setInterval(tick, TIMING.soon)
  tick()
  let startTime = readStartTime(host)
  const dropIfRestarted = async (before: typeof startTime): Promise<number | undefined> => {
    const after = await readStartTime(host)
    if (after === (await before)) return after
    state.upSince = null
    for (const name of ['k3s', 'boot', ...state.k3sChecks.map(([one]) => one)] as const) runners[name].reset()
    void round(false)
    return after
  }
  return {
    read: async () => {
      await startTime
      return resultsOf(state, applications.isComplete())
    },
    readApplications: () =>
      runners.applications.result()?.status === 'passed' ? applications.read() : undefined,
    setApplicationScope: applications.setScope,
    checkNow: () => withTimeout('health checks', TIMING.request, () => round(true)).catch(() => undefined),
    onStepEnd: () => {
      startTime = dropIfRestarted(startTime)
    },
    stop: () => {
      clearInterval(ticker)
      clearTimeout(notifyTimer)
    },
  }
}
