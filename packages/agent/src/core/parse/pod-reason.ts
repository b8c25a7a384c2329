import * as z from 'zod'
import { jsonAs } from './json-as.ts'

const ended = z.object({ reason: z.string().default(''), message: z.string().default('') }).prefault({})
const ContainerSchema = z.object({
  ready: z.boolean().default(false),
  state: z.object({ waiting: ended, terminated: ended }).prefault({}),
  lastState: z.object({ terminated: ended }).prefault({}),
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
const USUAL: readonly string[] = ['', 'ContainerCreating', 'PodInitializing', 'Completed']

/** The message may be a log excerpt, whose last lines give the cause. */
const tail = (text: string): string =>
  text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '')
    .slice(-3)
    .join('; ')

const joined = (...parts: readonly string[]): string => parts.filter((part) => part !== '').join(': ')

const whyNot = ({ ready, state, lastState }: Container): string | null => {
  if (ready) return null
  const { waiting, terminated } = state
  const reason = waiting.reason || terminated.reason
  if (USUAL.includes(reason)) return null
  const said = [terminated.message, lastState.terminated.message, waiting.message].map(tail)
  return joined(reason, said.find((text) => text !== '') ?? '')
}

/** Returns why a pod isn't ready according to its status, or null if the status shows nothing unusual. */
export const podReason = (text: string): string | null => {
  const status = jsonAs(PodSchema, text)?.status
  if (status === undefined) return null
  const unplaced = status.conditions.find(({ type }) => type === 'PodScheduled')
  if (unplaced?.status === 'False') return joined('it has no host', unplaced.message)
  const containers = [...status.initContainerStatuses, ...status.containerStatuses]
  const [why] = containers.flatMap((container) => whyNot(container) ?? [])
  return why ?? (joined(status.reason, status.message) || null)
}
