import {
  formatMessage,
  formatNameList,
  type PlanResponse,
  type PortProbeRequest,
  remedyFor,
  type RunResponse,
} from '@drover/protocol'
import { countDoneSteps, formatDuration, pluralize } from '@drover/protocol/summary'
import { sanitizeLine, sanitizeText } from '../sanitize-text.ts'
import { CliError, OutageError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { awaitReadiness } from './await-readiness.ts'
import { createLiveScreen } from './live-screen.ts'
import { fetchRun } from '../queries/resources.ts'
import {
  continueRunCommand,
  describeContinuation,
  isFailedShutdown,
  isRunActive,
  renderRun,
  renderRunByHost,
} from '../render/runs/run.ts'
import { createProgressLines } from './progress-lines.ts'
import { printResult } from '../output.ts'
import { MAX_OUTAGE_MS, Pending, waitFor } from '../client/wait-for.ts'

const isBringUp = ({ phases, diffs }: PlanResponse): boolean => diffs?.spec === null && phases.length > 0

const nextCommand = (plan: PlanResponse): string => {
  const { cluster, phases } = plan
  const reasons = phases.flatMap(({ lines }) => lines.map(({ why }) => why.code))
  // A plan without steps may also be a deletion, so don't name a cluster that may no longer exist.
  if (reasons.length === 0) return 'drover status'
  if (reasons.includes('why.delete') || reasons.includes('why.release')) return 'drover get hosts'
  if (reasons.includes('why.packages.upgrade')) return `drover get os-updates ${cluster}`
  return isBringUp(plan) ? `drover kubeconfig ${cluster} --merge` : `drover status ${cluster}`
}

const TURN_ON_ADVICE = 'Turn the hosts on in any order, and the cluster returns by itself.'

/** Renders the result of a run that is done, and the command that usually follows it. */
export const runResultLines = (run: RunResponse, plan: PlanResponse, isReady = false): readonly string[] => {
  const took = formatDuration((run.endedAt ?? run.startedAt) - run.startedAt)
  const left = run.left ?? []
  return [
    `Done: ${pluralize(countDoneSteps(run), 'step')} in ${took}.${isReady && isBringUp(plan) ? ` ${plan.cluster} is ready.` : ''}`,
    ...(left.length === 0
      ? []
      : [`Unreachable, and will catch up when they reconnect: ${formatNameList(left)}`]),
    run.kind === 'shutdown' ? TURN_ON_ADVICE : `Next: ${nextCommand(plan)}`,
  ]
}

const probeAndReport = async (
  io: Io,
  run: string,
  { id, host, ip, ports }: PortProbeRequest,
): Promise<void> => {
  const results = await Promise.all(
    ports.map(async (port) => ({ host, ip, port, ...(await io.dial({ ip, port })) })),
  )
  await io.client().call('run.dialled', { params: { id: run }, body: { id, results } })
}

/**
 * A run can ask the CLI to test a host's firewall by connecting to its ports. The returned function performs
 * each requested probe once and reports the results to the coordinator.
 */
export const createPortProber = (io: Io): ((run: RunResponse) => Promise<void>) => {
  const answered = new Set<string>()
  return async (run) => {
    const pending = run.dials.filter(({ id }) => !answered.has(id))
    for (const { id } of pending) answered.add(id)
    await Promise.all(pending.map((one) => probeAndReport(io, run.id, one)))
  }
}

/** The `--verbose` flag, shared by all commands that follow a run. */
export const VERBOSE_OPTION = [
  '--verbose',
  'show each change of a step and each wait while following',
] as const

/** How long to wait for a coordinator that doesn't respond. Its own host may be among those that reboot. */
const maxOutageMsOf = ({ phases }: PlanResponse): number =>
  phases.some(({ lines }) => lines.some(({ kind }) => kind === 'host.reboot'))
    ? 3 * MAX_OUTAGE_MS
    : MAX_OUTAGE_MS

/** A coordinator that powers off its own host can't report the end of the run, so its silence counts. */
const isCoordinatorOff = (plan: PlanResponse, silentMs: number): boolean =>
  silentMs > SHUTDOWN_SILENCE_MS &&
  plan.findings.some(({ said }) => said.code === 'finding.shutdown.coordinator')

const SHUTDOWN_SILENCE_MS = 10_000

export type Following = {
  readonly id: string
  readonly plan: PlanResponse
  readonly onProgress?: ((run: RunResponse) => void) | undefined
  /** Can end the following while the run goes on. */
  readonly isEnough?: (run: RunResponse) => Promise<boolean>
  /** Holds the result back until the cluster is ready. */
  readonly awaitsReadiness?: boolean
}

/**
 * Shows a run's progress, and what it is waiting for, until it ends. A terminal gets one updating line per
 * host, and a pipe one plain line per step. Both end with the result and the next command.
 */
export const followRun = async (
  io: Io,
  { id, plan, onProgress, isEnough, awaitsReadiness = false }: Following,
): Promise<RunResponse> => {
  const screen = createDisplay(io, plan)
  const runProbes = createPortProber(io)
  const maxOutageMs = maxOutageMsOf(plan)
  let last: { readonly run: RunResponse; readonly at: number } | undefined
  const poll = async (): Promise<RunResponse | Pending> => {
    const run = await fetchRun(io, id)
    last = { run, at: io.now() }
    screen.show(run)
    printResult(io, { plan, run })
    if (!isRunActive(run)) return throwUnlessDone(printNotes(io, run))
    onProgress?.(run)
    if ((await isEnough?.(run)) === true) return printNotes(io, run)
    await runProbes(run).catch((error: unknown) =>
      screen.showError(`couldn't report which ports this command reached: ${sanitizeLine(String(error))}\n`),
    )
    return new Pending()
  }
  const endIfCoordinatorOff = (error: unknown): RunResponse => {
    if (!(error instanceof OutageError && last && isCoordinatorOff(plan, io.now() - last.at))) throw error
    io.out(`The last host of ${plan.cluster} is powering off. ${TURN_ON_ADVICE}\n`)
    return last.run
  }
  const run = await waitFor(io, {
    what: `run ${id}`,
    intervalMs: 500,
    hasDisplay: true,
    poll: () => poll().catch(endIfCoordinatorOff),
    maxOutageMs,
    onOutage: ({ message }) =>
      screen.showError(
        `${sanitizeLine(message)}; the hosts continue, and this command retries every second for ${formatDuration(maxOutageMs)}\n`,
      ),
  })
  if (run.state !== 'done') return run
  if (awaitsReadiness) await awaitReadiness(io, plan.cluster)
  const lines = runResultLines(run, plan, awaitsReadiness)
  io.out(sanitizeText(`${(io.hasMoreToDo === true ? lines.slice(0, -1) : lines).join('\n')}\n`))
  return run
}

/** Prints what the run's steps leave to the user, however the run has ended. */
const printNotes = (io: Io, run: RunResponse): RunResponse => {
  for (const note of run.orders.flatMap(({ notes = [] }) => notes))
    io.out(`${sanitizeLine(formatMessage(note))}\n`)
  return run
}

/** Displays a run's progress. `showError` prints why the display couldn't be updated. */
type RunDisplay = { readonly show: (run: RunResponse) => void; readonly showError: (why: string) => void }

const createDisplay = (io: Io, plan: PlanResponse): RunDisplay =>
  io.isTerminal && io.json === undefined ? createLiveDisplay(io, plan) : createLineDisplay(io)

const nextStepOf = (run: RunResponse): string => {
  const own = run.said === null ? null : remedyFor(run.said)
  if (own !== null && (own.includes(run.id) || isFailedShutdown(run))) return `Next: ${sanitizeLine(own)}`
  const back = run.back === undefined ? '' : `; ${sanitizeLine(formatMessage(run.back))}`
  return `See why with drover status ${run.cluster}, then ${describeContinuation(run)} ${continueRunCommand(run)}${back}`
}

const throwUnlessDone = (run: RunResponse): RunResponse => {
  if (run.state === 'done') return run
  if (run.state === 'superseded')
    throw new CliError(1, `run ${run.id} is superseded: a newer plan was approved`, {
      remedy: `Follow the new run with: drover status ${run.cluster}`,
    })
  const reason = run.said === null ? '' : `: ${sanitizeLine(formatMessage(run.said))}`
  const exitCode = run.state === 'asking' || isFailedShutdown(run) ? 3 : 1
  throw new CliError(
    exitCode,
    `run ${run.id} ${run.state === 'asking' ? 'needs attention' : `is ${run.state}`}${reason}`,
    { remedy: nextStepOf(run) },
  )
}

const createLineDisplay = (io: Io): RunDisplay => {
  let lastError = ''
  const newLinesOf = createProgressLines(io.isVerbose)
  const show = (run: RunResponse): void => {
    lastError = ''
    for (const line of newLinesOf(run, io.now())) io.out(`${line}\n`)
  }
  return {
    show,
    showError: (why) => {
      if (why !== lastError) io.err(why)
      lastError = why
    },
  }
}

const DEFAULT_COLUMNS = 80

const createLiveDisplay = (io: Io, plan: PlanResponse): RunDisplay => {
  const screen = createLiveScreen(io)
  let last = ''
  const draw = (text: string): void => screen.draw(text.replace(/\n$/, '').split('\n'))
  return {
    show: (run) => {
      const columns = io.columns > 0 ? Math.max(20, io.columns) : DEFAULT_COLUMNS
      last = sanitizeText(
        (io.isVerbose === true ? renderRun : renderRunByHost)(run, { now: io.now(), columns, plan }),
      )
      draw(last)
    },
    showError: (why) => draw(`${last}  ${why}`),
  }
}
