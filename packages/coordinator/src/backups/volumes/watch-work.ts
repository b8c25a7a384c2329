// Ends volume work that has exceeded a limit of `core/volumes/work-age.ts`.
import { DroverError, type Ms, type Time } from '@drover/protocol'
import { formatDuration } from '@drover/protocol/summary'
import {
  type ExceededLimit,
  holdsUpOthers,
  observeWork,
  startWork,
  type WorkAge,
} from '../../core/volumes/work-age.ts'

/** How work shows that it is alive. */
export type Progress = {
  readonly advance: () => void
  /** Counts each change of this function's result as progress, until the next call. */
  readonly follow: (probe: () => string) => void
  /** Limits the rest of the work, because it stops a workload now. */
  readonly limitStop: (limitMs: Ms) => void
}

/** The signal is aborted with the error `volume.stalled` when a limit is exceeded. */
export type Watched = { readonly signal: AbortSignal; readonly progress?: Progress }

export type Watch = {
  /** What the work is, such as `restic check`. */
  readonly name: string
  /** Copies run beside the cluster's one piece of other work. */
  readonly isCopy: boolean
  readonly abort: AbortController
  age: WorkAge
  steps: number
  probe: () => string
}

type Subject = Pick<Watch, 'name'> & {
  readonly watches: Set<Watch>
  readonly now: () => Time
  readonly signal: AbortSignal
  readonly isCopy?: true
}

export const isStall = (error: unknown): error is DroverError =>
  error instanceof DroverError && error.code === 'volume.stalled'

/** Runs work under the limits. If one ends it, this throws that limit's error, whatever the work throws. */
export const watchWork = async <T>(
  { watches, name, now, signal, isCopy }: Subject,
  work: (watched: Required<Watched>) => Promise<T>,
): Promise<T> => {
  const abort = new AbortController()
  const watch: Watch = {
    name,
    isCopy: isCopy === true,
    abort,
    age: startWork(now()),
    steps: 0,
    probe: () => '',
  }
  const progress: Progress = {
    advance: () => void (watch.steps += 1),
    follow: (probe) => void Object.assign(watch, { probe, steps: watch.steps + 1 }),
    limitStop: (limitMs) => void (watch.age = { ...watch.age, stop: { at: now(), limitMs } }),
  }
  watches.add(watch)
  try {
    return await work({ signal: AbortSignal.any([signal, abort.signal]), progress })
  } catch (error) {
    abort.signal.throwIfAborted()
    throw error
  } finally {
    watches.delete(watch)
  }
}

const describeLimit = (name: string, { kind, limitMs }: ExceededLimit): string =>
  kind === 'stalled'
    ? `${name} made no progress for ${formatDuration(limitMs)}, so Drover ended it`
    : `${name} had kept its workload stopped for ${formatDuration(limitMs)}, so Drover ended it. To allow longer, set maxStopMinutes in the claim's entry of volumeBackups.claims`

export const enforceLimits = (watches: ReadonlySet<Watch>, now: Time): void => {
  for (const watch of watches) {
    const { age, limit } = observeWork(watch.age, `${String(watch.steps)} ${watch.probe()}`, now)
    watch.age = age
    if (limit !== null) watch.abort.abort(new DroverError('volume.stalled', describeLimit(watch.name, limit)))
  }
}

/** Whether a cluster's work counts towards the limits that all clusters share. */
export const isWorkAdvancing = (watches: ReadonlySet<Watch>, now: Time): boolean =>
  [...watches].some(({ isCopy, age }) => !isCopy && holdsUpOthers(age, now))
