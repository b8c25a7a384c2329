import type { MemoryReserve } from '@drover/protocol/files'
import * as z from 'zod'
import {
  type AttemptCounts,
  type ClusterSpec,
  ClusterSpecSchema,
  type Finding,
  type Plan,
  type PlanPhase,
  REQUESTS,
  type RunState,
  type ResolvedConfig,
  isObject,
} from '@drover/protocol'
import type { OrderState } from '../../core/run/order.ts'
import {
  AnyObjectSchema,
  type JsonFields,
  storedUnionSchema,
  storedMapSchema,
  StoredMessageSchema,
  storedObjectSchema,
  StringListSchema,
} from './schema-helpers.ts'
import { lenientSchemaOf } from './lenient-schema.ts'

const text = z.string()
const number = z.number()
const role = z.enum(['server', 'agent'])
const addresses = storedMapSchema(z.looseObject({ ip: text, iface: text }))

/**
 * The schema of a stored spec. Approval writes out all defaults, so a missing field is an error. When adding
 * a field with a default, also add a JSON upgrade that keeps the old behaviour for stored specs.
 */
export const STORED_SPEC: z.ZodType<ClusterSpec> = lenientSchemaOf(ClusterSpecSchema, 'required')

export const STORED_RESOLVED_CONFIG: z.ZodType<ResolvedConfig> = storedObjectSchema<ResolvedConfig>({
  incarnation: number,
  exposedTokens: z.looseObject({ 'server-token': number, 'agent-token': number }).optional(),
  seed: text,
  roles: storedMapSchema(role),
  leaving: StringListSchema.optional(),
  keptLabels: storedMapSchema(z.looseObject({ at: number, entries: z.array(z.string()) })).optional(),
  roleChanges: storedMapSchema(z.looseObject({ role, at: number })).optional(),
  lost: storedMapSchema(z.looseObject({ role, at: number })).optional(),
  adopts: StringListSchema.optional(),
  forced: StringListSchema.optional(),
  evacuation: z
    .looseObject({
      run: text.optional(),
      moves: z.looseObject({ storage: text, volumes: z.array(AnyObjectSchema) }),
      snapshot: text,
      awaitedClaims: StringListSchema,
      unreadyBefore: StringListSchema.optional(),
    })
    .optional(),
  upkeep: z.looseObject({ hosts: StringListSchema, leaving: StringListSchema }).optional(),
  discardedClaims: StringListSchema.optional(),
  keptManifests: StringListSchema.optional(),
  move: z
    .looseObject({ servers: StringListSchema, log: z.looseObject({ term: number, index: number }) })
    .optional(),
  restores: z
    .array(
      z.looseObject({
        incarnation: number,
        snapshot: z.looseObject({ name: text, incarnation: number, at: number }),
        bindings: z.array(AnyObjectSchema).optional(),
      }),
    )
    .optional(),
  renumbered: z
    .array(
      z.looseObject({
        path: StringListSchema,
        from: z.union([text, StringListSchema]),
        to: z.union([text, StringListSchema]),
      }),
    )
    .optional(),
  standalone: z.literal(true).optional(),
  node: storedMapSchema(
    z.looseObject({
      ip: text,
      iface: text,
      secondIp: text.optional(),
      flannelIface: text.optional(),
      externalIps: StringListSchema.optional(),
      remote: z.boolean().optional(),
      name: text.optional(),
    }),
  ),
  external: addresses.optional(),
  apiEndpoint: text,
  artifacts: storedMapSchema(
    z.looseObject({ binary: text, images: z.array(z.looseObject({ name: text, sha256: text })) }),
  ),
  shared: number.optional(),
  rotated: storedMapSchema(number).optional(),
  secrets: storedMapSchema(number).optional(),
  versionWord: text.optional(),
  template: z
    .looseObject({
      name: text,
      revision: number,
      values: storedMapSchema(text),
      secrets: storedMapSchema(number),
    })
    .optional(),
  storageStopsLast: z.literal(true).optional(),
  memoryReserves: storedMapSchema(
    storedObjectSchema<MemoryReserve>({ server: z.number(), agent: z.number(), eviction: z.number() }),
  ).optional(),
  gpus: storedMapSchema(text).optional(),
  charts: storedMapSchema(z.looseObject({ revision: number })).optional(),
  etcd: z.looseObject({ heartbeatMs: number, electionMs: number }).optional(),
  firewall: z
    .looseObject({
      hosts: storedMapSchema(z.looseObject({ guarded: StringListSchema, coordinator: number.nullable() })),
      witnesses: StringListSchema,
    })
    .optional(),
  why: z.array(StoredMessageSchema),
})

const waits = z.array(
  storedObjectSchema<PlanPhase['waits'][number]>({
    key: text,
    reason: StoredMessageSchema,
    on: StringListSchema,
    endsWhen: StoredMessageSchema,
    limit: number,
    assume: AnyObjectSchema,
  }),
)

const isString = (value: unknown): boolean => typeof value === 'string'

const isAction = ({ key, kind, host, class: stepClass, params, why }: JsonFields): boolean =>
  [key, kind, host, stepClass].every(isString) && isObject(params) && isObject(why) && isString(why['code'])

const isLine = ({ action, touches, waits: lineWaits, members, voters, tolerates }: JsonFields): boolean =>
  isObject(action) &&
  isAction(action) &&
  [touches, lineWaits].every(Array.isArray) &&
  [members, voters, tolerates].every(Number.isInteger)

/**
 * Validates one step of a plan without the copy that zod normally makes, because a plan for 1,000 hosts has
 * thousands of steps. Validating in place also leaves the params exactly as they were approved.
 */
const line = z.custom((value) => isObject(value) && isLine(value), 'expected a step with its effects')

const diffs = z.array(z.looseObject({ name: text, lines: StringListSchema, omitted: number }))

type EncodedPlan = Omit<Plan, 'resolved'> & { readonly settled: Plan['resolved'] }

export const STORED_PLAN: z.ZodType<EncodedPlan> = storedObjectSchema<EncodedPlan>({
  cluster: text,
  spec: STORED_SPEC,
  settled: STORED_RESOLVED_CONFIG,
  requests: StringListSchema,
  phases: z.array(storedObjectSchema<PlanPhase>({ lines: z.array(line), waits })),
  ifItFails: z.looseObject({ retries: number }),
  findings: z.array(
    storedObjectSchema<Finding>({
      level: z.enum(['fatal', 'asks', 'note']),
      said: StoredMessageSchema,
      on: StringListSchema,
    }),
  ),
  runnersUp: z.array(StoredMessageSchema),
  effects: z.array(z.looseObject({ kind: text })).optional(),
  diffs: z.looseObject({ spec: diffs.nullable(), files: diffs }).optional(),
  adminOnly: text.optional(),
  recovery: z.lazy(() => lenientSchemaOf<Plan['recovery']>(REQUESTS.recover.params, 'filled')).optional(),
})

export const STORED_RUN_STATE: z.ZodType<RunState> = storedUnionSchema<RunState>({
  running: {},
  waiting: {},
  done: { left: StringListSchema.optional() },
  asking: { said: StoredMessageSchema, cause: z.enum(['offline', 'wait']).exactOptional() },
  failed: { said: StoredMessageSchema },
  paused: { said: StoredMessageSchema, cause: z.enum(['database-restore', 'shutdown']).exactOptional() },
  cancelled: { by: text },
  superseded: { by: text },
})

/** How many times a run has sent, completed and failed each action. */
export const STORED_ATTEMPTS: z.ZodType<Record<string, AttemptCounts>> = storedMapSchema(
  storedObjectSchema<AttemptCounts>({
    sent: number,
    done: number,
    failed: number,
    error: StoredMessageSchema.optional(),
  }),
)

const workingStateFields = { at: number, detail: text, elapsedMs: number }
const error = { at: number, code: text, message: text }

export const STORED_ORDER_STATE: z.ZodType<OrderState> = storedUnionSchema<OrderState>({
  queued: {},
  sent: { at: number },
  received: { at: number },
  checking: workingStateFields,
  applying: workingStateFields,
  verifying: workingStateFields,
  undoing: workingStateFields,
  done: { at: number, result: z.unknown(), recovered: z.boolean(), elapsedMs: number },
  failed: { ...error, evidence: text, undone: text, elapsedMs: number },
  refused: error,
  superseded: { at: number, by: text },
  abandoned: { at: number, reason: text },
})
