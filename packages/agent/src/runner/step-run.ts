// What surrounds each phase of a running step: its time limit, the host's policy, and the masking of secrets.
import { setTimeout as wait } from 'node:timers/promises'
import {
  DroverError,
  errorMessageOf,
  redactSecrets,
  type StepKind,
  STEPS,
  type TypedOrder,
} from '@drover/protocol'
import type { AgentSettings } from '../core/agent-settings.ts'
import type { PolicyDenial } from '../core/policy.ts'
import type { StepFailure } from '../core/step-machine.ts'
import { createSecretMask, type SecretMask } from '../core/secret-mask.ts'
import type { HostWriter } from '../host/host.ts'
import { interceptMutations } from '../host/intercept-mutations.ts'
import {
  type ProgressTimer,
  REAL_CLOCK,
  startProgressTimer,
  type TimerClock,
} from '../host/progress-timer.ts'
import { readSecretMask } from '../host/read/secret-mask.ts'
import type { StepContext, StepModule } from '../steps/shared/step.ts'
import type { Journal } from './journal.ts'

export type StepProgress = {
  readonly phase: 'checking' | 'applying' | 'verifying' | 'undoing'
  readonly detail: string
  readonly elapsedMs: number
}

export type AnyStepModule = StepModule<StepKind>

/** Dependencies for running one step. Only tests pass `clock`. */
export type RunStepOptions = StepParts & { readonly clock?: TimerClock }

type StepParts = {
  readonly order: TypedOrder
  readonly module: AnyStepModule
  /**
   * Creates the host interface. The signal aborts its sleeps and downloads; the step and its undo each get
   * their own.
   */
  readonly host: (signal: AbortSignal) => HostWriter
  readonly journal: Journal
  /**
   * Reads the host's policy and VETO files again. Returns why the step may not change the host now, or null
   * if it may.
   */
  readonly denial: () => Promise<PolicyDenial | null>
  readonly secrets: () => Promise<Readonly<Record<string, string>>>
  readonly settings: AgentSettings
  readonly progress: (progress: StepProgress) => void
}

export type StepRun = {
  readonly options: RunStepOptions
  readonly clock: TimerClock
  readonly context: StepContext<StepKind>
  readonly startedAt: number
  readonly recovered: boolean
  /** The time limit of the step, and later of its undo. */
  timer: ProgressTimer
  phase: StepProgress['phase']
  lastStatus: string
  /** Masks the named secrets that this host got earlier, which k3s's log may quote. */
  mask: SecretMask
}

export const startStepRun = async (options: RunStepOptions, recovered: boolean): Promise<StepRun> => {
  const { order, clock = REAL_CLOCK } = options
  const startedAt = clock.monotonic()
  const timer = startProgressTimer(STEPS[order.kind].timeout, clock)
  const running: StepRun = {
    options,
    timer,
    clock,
    startedAt,
    recovered,
    phase: 'checking',
    lastStatus: '',
    mask: createSecretMask([]),
    context: {
      order,
      params: order.params,
      secrets: {},
      settings: options.settings,
      reportProgress: (detail) => reportProgress(running, detail),
      signal: timer.signal,
      elapsed: () => clock.monotonic() - startedAt,
    } as StepContext<StepKind>,
  }
  running.mask = await readSecretMask(options.host(running.context.signal)).catch(() => running.mask)
  return running
}

const reportProgress = (running: StepRun, detail: string): void => {
  running.lastStatus = detail
  running.timer.advance(detail)
  const { phase, options } = running
  options.progress({ phase, detail: maskSecrets(running, detail, 2000), elapsedMs: elapsedOf(running) })
}

export const elapsedOf = ({ clock, startedAt }: StepRun): number =>
  Math.max(0, Math.round(clock.monotonic() - startedAt))

export const maskSecrets = (running: StepRun, text: string, limit: number): string =>
  redactSecrets(running.mask(text), Object.values(running.context.secrets)).slice(0, limit)

export const failureOf = (running: StepRun, error: unknown): StepFailure => {
  const message = errorMessageOf(error)
  const known = error instanceof DroverError ? error : null
  const evidence = known?.evidence ?? (error instanceof Error ? (error.stack ?? '') : '')
  const full = /^(?:ENOSPC|EDQUOT)/.test(message)
  const code = known?.code ?? (full ? 'step.space' : 'step.tool')
  return {
    code,
    message: maskSecrets(running, message, 2000),
    evidence: maskSecrets(running, evidence, 8000),
  }
}

/** Wraps the host so that every change first checks the timeout and the policy. */
const guardedHost = (running: StepRun, signal: AbortSignal): HostWriter =>
  interceptMutations(running.options.host(signal), async (_name, _what, go) => {
    if (signal.aborted) throw timeoutError(running)
    const denial = await running.options.denial()
    if (denial !== null) throw new DroverError(denial.code, denial.message)
    return go()
  })

const timeoutError = ({ lastStatus }: StepRun): DroverError =>
  new DroverError('step.timeout', lastStatus === '' ? 'timed out' : `timed out; last status: ${lastStatus}`)

/**
 * Runs one phase until it finishes or the step times out. A phase that ignores the abort signal gets ten more
 * seconds to settle.
 */
export const runPhase = async <T>(
  running: StepRun,
  phase: StepProgress['phase'],
  verb: (host: HostWriter, context: StepContext<StepKind>) => Promise<T>,
): Promise<T> => {
  const { signal } = running.context
  running.phase = phase
  const aborted = Promise.withResolvers<never>()
  const end = (): void => aborted.reject(timeoutError(running))
  if (signal.aborted) throw timeoutError(running)
  signal.addEventListener('abort', end, { once: true })
  const work = verb(guardedHost(running, signal), running.context)
  try {
    return await Promise.race([work, aborted.promise])
  } catch (error) {
    if (isAborted(signal)) await waitToSettle(work, 10_000)
    throw error
  } finally {
    signal.removeEventListener('abort', end)
    aborted.promise.catch(() => undefined)
  }
}

const isAborted = (signal: AbortSignal): boolean => signal.aborted

const waitToSettle = async (work: Promise<unknown>, ms: number): Promise<void> => {
  const timer = new AbortController()
  const limit = wait(ms, undefined, { signal: timer.signal }).catch(() => undefined)
  await Promise.race([work.catch(() => undefined), limit])
  timer.abort()
}
