import * as z from 'zod'
import {
  type Attempts,
  type ClusterSpec,
  ClusterSpecSchema,
  type Finding,
  type Forecast,
  type Phase,
  type RunState,
  type Settled,
  type Wait,
} from '@drover/protocol'
import type { OrderState } from '../../core/run/order.ts'
import { ANY_OBJECT, type Fields, isObject, kindsOf, mapOf, MESSAGE, objectOf, STRINGS } from './object-of.ts'
import { shapeOf } from './shape-of.ts'

const [text, number] = [z.string(), z.number()]
const role = z.enum(['server', 'agent'])
const addresses = mapOf(z.looseObject({ ip: text, iface: text }))

/**
 * An approved spec has all its defaults written out. A new default needs an upgrade that fills in the
 * previous behaviour.
 */
export const STORED_SPEC: z.ZodType<ClusterSpec> = shapeOf(ClusterSpecSchema, 'required')

export const STORED_CHOICES: z.ZodType<Settled> = objectOf<Settled>({
  incarnation: number,
  seed: text,
  roles: mapOf(role),
  leaving: STRINGS.optional(),
  lost: mapOf(z.looseObject({ role, at: number })).optional(),
  adopts: STRINGS.optional(),
  forced: STRINGS.optional(),
  node: addresses,
  external: addresses.optional(),
  apiEndpoint: text,
  artifacts: mapOf(
    z.looseObject({ binary: text, images: z.array(z.looseObject({ name: text, sha256: text })) }),
  ),
  shared: number.optional(),
  rotated: mapOf(number).optional(),
  versionWord: text.optional(),
  gpus: mapOf(text).optional(),
  etcd: z.looseObject({ heartbeatMs: number, electionMs: number }).optional(),
  firewall: z
    .looseObject({
      hosts: mapOf(z.looseObject({ guarded: STRINGS, coordinator: number.nullable() })),
      witnesses: STRINGS,
    })
    .optional(),
  why: z.array(MESSAGE),
})

const waits = z.array(
  objectOf<Wait>({
    key: text,
    reason: MESSAGE,
    on: STRINGS,
    endsWhen: MESSAGE,
    limit: number,
    assume: ANY_OBJECT,
  }),
)

const isText = (value: unknown): boolean => typeof value === 'string'

const isAction = ({ key, kind, host, class: stepClass, params, why }: Fields): boolean =>
  [key, kind, host, stepClass].every(isText) && isObject(params) && isObject(why) && isText(why['code'])

const isLine = ({ action, touches, waits: held, members, voters, tolerates }: Fields): boolean =>
  isObject(action) &&
  isAction(action) &&
  [touches, held].every(Array.isArray) &&
  [members, voters, tolerates].every(Number.isInteger)

/**
 * A plan for 1,000 hosts has thousands of lines, so they are checked in place instead of being copied. That
 * also leaves the parameters exactly as they were approved.
 */
const line = z.custom((value) => isObject(value) && isLine(value), 'expected a step with its effects')

export const STORED_PLAN: z.ZodType<Forecast> = objectOf<Forecast>({
  cluster: text,
  spec: STORED_SPEC,
  settled: STORED_CHOICES,
  requests: STRINGS,
  phases: z.array(objectOf<Phase>({ lines: z.array(line), waits })),
  ifItFails: z.looseObject({ retries: number }),
  findings: z.array(
    objectOf<Finding>({ level: z.enum(['fatal', 'asks', 'note']), said: MESSAGE, on: STRINGS }),
  ),
  runnersUp: z.array(MESSAGE),
})

export const STORED_RUN_STATE: z.ZodType<RunState> = kindsOf<RunState>({
  running: {},
  waiting: {},
  done: { left: STRINGS.optional() },
  asking: { said: MESSAGE },
  failed: { said: MESSAGE },
  paused: { said: MESSAGE },
  cancelled: { by: text },
  superseded: { by: text },
})

/** How many times a run has sent, completed and failed each action. */
export const STORED_ATTEMPTS: z.ZodType<Record<string, Attempts>> = mapOf(
  objectOf<Attempts>({ sent: number, done: number, failed: number }),
)

const working = { at: number, detail: text, elapsedMs: number }
const error = { at: number, code: text, message: text }

export const STORED_ORDER_STATE: z.ZodType<OrderState> = kindsOf<OrderState>({
  queued: {},
  sent: { at: number },
  received: { at: number },
  checking: working,
  applying: working,
  verifying: working,
  undoing: working,
  done: { at: number, result: z.unknown(), recovered: z.boolean(), elapsedMs: number },
  failed: { ...error, evidence: text, undone: text, elapsedMs: number },
  refused: error,
  superseded: { at: number, by: text },
  abandoned: { at: number, reason: text },
})
