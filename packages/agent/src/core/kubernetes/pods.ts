import * as z from 'zod'
import { tryParseJson } from '@drover/protocol'
import { parseJsonAs } from '../json.ts'
import { type KubeTableRow, parseKubeTableRows } from './table.ts'
import { ConditionsSchema } from './workload.ts'

const MetadataSchema = z.lazy(() =>
  z.object({
    rows: z.array(
      z.object({
        object: z.object({
          metadata: z.object({
            uid: z.string(),
            namespace: z.string(),
            deletionTimestamp: z.string().optional(),
          }),
        }),
      }),
    ),
  }),
)

/** A pod in a listing. `name` includes the namespace, and `state` is the status as kubectl shows it. */
export type ListedPod = {
  readonly uid: string
  readonly name: string
  readonly isReady: boolean
  readonly state: string
  readonly ip: string
}

/** Returns true if a pod's table row shows all its containers as ready. */
const isPodReady = (pod: KubeTableRow): boolean => {
  const [ready, all] = pod('Ready').split('/')
  return pod('Status') === 'Running' && ready === all
}

/**
 * Parses pods from a Table response that includes metadata, skipping those being deleted. Returns null if it
 * is invalid.
 */
export const parsePodList = (text: string): readonly ListedPod[] | null => {
  const value = tryParseJson(text)
  const rows = parseKubeTableRows(value)
  const objects = MetadataSchema.safeParse(value).data?.rows
  if (rows === null || objects === undefined) return null
  return rows.flatMap((row, at) => {
    const metadata = objects[at]?.object.metadata
    if (metadata === undefined || metadata.deletionTimestamp !== undefined) return []
    const state = row('Status') === 'Running' ? `${row('Ready')} ready` : row('Status')
    return [
      {
        uid: metadata.uid,
        name: `${metadata.namespace}/${row('Name')}`,
        isReady: isPodReady(row),
        state,
        ip: row('IP'),
      },
    ]
  })
}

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
    conditions: ConditionsSchema,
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

const joinWithColons = (...parts: readonly string[]): string => parts.filter((part) => part !== '').join(': ')

const containerNotReadyReason = ({ ready, state, lastState }: Container): string | null => {
  if (ready) return null
  const { waiting, terminated } = state
  const reason = waiting.reason || terminated.reason
  if (NORMAL_STARTUP_REASONS.includes(reason)) return null
  const messages = [terminated.message, lastState.terminated.message, waiting.message].map(tail)
  return joinWithColons(reason, messages.find((text) => text !== '') ?? '')
}

/** Returns why a pod isn't ready according to its status, or null if the status shows nothing unusual. */
export const podNotReadyReason = (text: string): string | null => {
  const status = parseJsonAs(PodSchema, text)?.status
  if (status === undefined) return null
  const scheduled = status.conditions.find(({ type }) => type === 'PodScheduled')
  if (scheduled?.status === 'False') return joinWithColons('it has no host', scheduled.message)
  const containers = [...status.initContainerStatuses, ...status.containerStatuses]
  const [why] = containers.flatMap((container) => containerNotReadyReason(container) ?? [])
  return why ?? (joinWithColons(status.reason, status.message) || null)
}
