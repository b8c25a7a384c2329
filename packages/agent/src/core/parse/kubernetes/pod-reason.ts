import * as z from 'zod'
import { parseJsonAs } from '../json.ts'

const stateDetail = z.object({ reason: z.string().default(''), message: z.string().default('') }).prefault({})
const ContainerSchema = z.object({
  ready: z.boolean().default(false),
  state: z.object({ waiting: stateDetail, terminated: stateDetail }).prefault({}),
  lastState: z.object({ terminated: stateDetail }).prefault({}),
})
const PodSchema = z.object({
  status: z.object({
    reason: z.string().default(''),
    message: z.string().default(''),
    conditions: z
      .array(z.object({ type: z.string(), status: z.string(), message: z.string().default('') }))
      .default([]),
    initContainerStatuses: z.array(ContainerSchema).default([]),
    containerStatuses: z.array(ContainerSchema).default([]),
  }),
})

type Container = z.infer<typeof ContainerSchema>

/** Container states that every pod passes through during a normal start. */
const NORMAL_STARTUP_REASONS: readonly string[] = ['', 'ContainerCreating', 'PodInitializing', 'Completed']

/**
 * Returns the last three lines of a container's status message, which may be a log excerpt that ends with the
 * cause.
 */
const tail = (text: string): string =>
  text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '')
    .slice(-3)
    .join('; ')

const joined = (...parts: readonly string[]): string => parts.filter((part) => part !== '').join(': ')

const containerNotReadyReason = ({ ready, state, lastState }: Container): string | null => {
  if (ready) return null
  const { waiting, terminated } = state
  const reason = waiting.reason || terminated.reason
  if (NORMAL_STARTUP_REASONS.includes(reason)) return null
  const messages = [terminated.message, lastState.terminated.message, waiting.message].map(tail)
  return joined(reason, messages.find((text) => text !== '') ?? '')
}

/** Returns why a pod isn't ready according to its status, or null if the status shows nothing unusual. */
export const podNotReadyReason = (text: string): string | null => {
  const status = parseJsonAs(PodSchema, text)?.status
  if (status === undefined) return null
  const scheduled = status.conditions.find(({ type }) => type === 'PodScheduled')
  if (scheduled?.status === 'False') return joined('it has no host', scheduled.message)
  const containers = [...status.initContainerStatuses, ...status.containerStatuses]
  const [why] = containers.flatMap((container) => containerNotReadyReason(container) ?? [])
  return why ?? (joined(status.reason, status.message) || null)
}
