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

/** A poor line may cost a few attempts. After these, each new attempt would only hide a lasting failure. */
const MAX_PULL_ATTEMPTS = 3
const PULL_OUTCOMES: readonly string[] = ['Pulled', 'Failed', 'BackOff']

/** Leaves out what differs between attempts, and the layers of a runtime's error before its cause. */
const describeWarning = ({ reason, message }: PodEvent): string =>
  `${reason}: ${message.replaceAll(/\(combined from similar events\): |[\da-f]{64}/g, '').slice(-300)}`

/** What the kubelet is doing for a pending pod. `warning` is its last complaint, if it isn't pulling. */
export type PodStart =
  | { readonly kind: 'pulling'; readonly image: string }
  | { readonly kind: 'creating'; readonly warning: string | null }

/**
 * Reads a pending pod's events. Its status doesn't show a pull, and keeps the error of the last attempt
 * during the next one.
 */
export const podStartOf = (events: readonly PodEvent[]): PodStart => {
  const latest =
    events
      .map(({ lastTimestamp }) => lastTimestamp ?? '')
      .toSorted()
      .at(-1) ?? ''
  // The times are in seconds, so several events can be the last.
  const last = events.filter(({ lastTimestamp }) => (lastTimestamp ?? '') === latest)
  const pull = last.find(({ reason, count }) => reason === 'Pulling' && count <= MAX_PULL_ATTEMPTS)
  if (pull !== undefined && !last.some(({ reason }) => PULL_OUTCOMES.includes(reason)))
    return { kind: 'pulling', image: /"([^"]+)"/.exec(pull.message)?.[1] ?? 'its image' }
  const warning = last.find(({ type }) => type === 'Warning')
  return { kind: 'creating', warning: warning === undefined ? null : describeWarning(warning) }
}
