import * as z from 'zod'

const PodSchema = z.lazy(() =>
  z.object({
    metadata: z.object({ uid: z.string(), deletionTimestamp: z.string().optional() }),
    spec: z.object({ nodeName: z.string() }),
    status: z.object({ phase: z.literal('Pending') }),
  }),
)

/** Returns the ID of a pod that has a host, but whose containers haven't started. Otherwise null. */
export const pendingPodId = (pod: unknown): string | null => {
  const metadata = PodSchema.safeParse(pod).data?.metadata
  return metadata === undefined || metadata.deletionTimestamp !== undefined ? null : metadata.uid
}

const RunningSchema = z.lazy(() => z.object({ status: z.object({ phase: z.literal('Running') }) }))

/** True also for a pod whose container has exited and will be restarted. */
export const isPodRunning = (pod: unknown): boolean => RunningSchema.safeParse(pod).success

export const PodEventSchema = z.lazy(() =>
  z.object({
    type: z.string().default(''),
    reason: z.string().default(''),
    message: z.string().default(''),
    count: z.number().default(1),
    lastTimestamp: z.string().nullish(),
  }),
)
type PodEvent = z.infer<typeof PodEventSchema>

/**
 * A pull over a poor connection may need a few attempts. Later attempts don't count as pulling, because that
 * would hide a lasting failure.
 */
const MAX_PULL_ATTEMPTS = 3
const PULL_OUTCOMES: readonly string[] = ['Pulled', 'Failed', 'BackOff']

/**
 * Formats a warning without the parts that differ between attempts. Only the end of a long message is kept,
 * because a container runtime puts the cause last.
 */
const describeWarning = ({ reason, message }: PodEvent): string =>
  `${reason}: ${message.replaceAll(/\(combined from similar events\): |[\da-f]{64}/g, '').slice(-300)}`

/**
 * What the kubelet is doing for a pending pod. `warning` is from the pod's latest event, if that is a
 * warning. `sandbox` means that the container runtime has failed to create the pod's sandbox.
 */
export type PodStart =
  | { readonly kind: 'pulling'; readonly image: string }
  | { readonly kind: 'creating' | 'sandbox'; readonly warning: string | null }

/**
 * Works out from a pending pod's events what the kubelet is doing. The pod's status isn't enough: it doesn't
 * show a pull, and it keeps the previous attempt's error during the next attempt.
 */
export const podStartOf = (all: readonly PodEvent[]): PodStart => {
  // This only announces the next attempt, and would hide the last one's error.
  const events = all.filter(({ reason }) => reason !== 'SandboxChanged')
  const latest =
    events
      .map(({ lastTimestamp }) => lastTimestamp ?? '')
      .toSorted()
      .at(-1) ?? ''
  // Timestamps have whole seconds, so several events can share the latest time.
  const last = events.filter(({ lastTimestamp }) => (lastTimestamp ?? '') === latest)
  const pull = last.find(({ reason, count }) => reason === 'Pulling' && count <= MAX_PULL_ATTEMPTS)
  if (pull !== undefined && !last.some(({ reason }) => PULL_OUTCOMES.includes(reason)))
    return { kind: 'pulling', image: /"([^"]+)"/.exec(pull.message)?.[1] ?? 'its image' }
  const warning = last.find(({ type }) => type === 'Warning')
  if (warning === undefined) return { kind: 'creating', warning: null }
  const kind = warning.reason === 'FailedCreatePodSandBox' ? 'sandbox' : 'creating'
  return { kind, warning: describeWarning(warning) }
}
