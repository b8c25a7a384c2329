import * as z from 'zod'
import {
  HostFactsMessageSchema,
  HostIdSchema,
  InventorySchema,
  type NotificationChannelResponse,
  ObservedNodeSchema,
  REQUESTS,
} from '@drover/protocol'
import type { Summary } from '@drover/protocol/summary'
import type { TrackedAlert } from '../../core/notify/alerts.ts'
import {
  AnyObjectSchema,
  storedMapSchema,
  StoredMessageSchema,
  storedObjectSchema,
  StringListSchema,
} from './schema-helpers.ts'
import {
  STORED_ATTEMPTS,
  STORED_ORDER_STATE,
  STORED_PLAN,
  STORED_RESOLVED_CONFIG,
  STORED_RUN_STATE,
  STORED_SPEC,
} from './plan-schemas.ts'
import type { JsonDocument } from './read-json.ts'
import { STORED_ROLLOUT, STORED_ROLLOUT_ITEM } from './rollout-schemas.ts'
import { lenientSchemaOf } from './lenient-schema.ts'

const text = z.string()
const number = z.number()
const textOrNull = text.nullable()
const numberOrNull = number.nullable()

const document = <T>(name: string, schema: z.ZodType<T>): JsonDocument<T> => ({ name, schema })

/** Facts that an older agent didn't report get their defaults, as on the wire. */
const facts = z.object({
  value: z.object({
    facts: lenientSchemaOf(HostFactsMessageSchema.shape.facts, 'filled'),
    cluster: z
      .object({
        ready: z.boolean(),
        nodes: storedMapSchema(lenientSchemaOf(ObservedNodeSchema, 'filled')).nullable(),
      })
      .nullable(),
  }),
  seenAt: number,
  readMs: number.exactOptional(),
  boot: text.exactOptional(),
})

const inventory = z.object({
  sections: lenientSchemaOf(InventorySchema, 'filled'),
  seenAt: storedMapSchema(number),
  rttUs: storedMapSchema(number).exactOptional(),
})

const receiver = storedObjectSchema<NotificationChannelResponse>({
  name: text,
  form: text,
  at: text,
  cluster: textOrNull,
  quiet: textOrNull,
  timeZone: text,
  sentAt: numberOrNull,
  failure: textOrNull,
  fromHosts: z.literal(true).optional(),
})

const notice = storedObjectSchema<TrackedAlert>({
  id: text,
  cause: storedObjectSchema<Summary>({
    kind: text,
    mark: text,
    cluster: textOrNull,
    about: StringListSchema,
    sentence: text,
    lines: StringListSchema,
    to: AnyObjectSchema.nullable(),
  }),
  since: number,
  goneAt: numberOrNull,
  isTold: z.boolean(),
  tries: number,
  retryAt: number,
})

/** Every kind of JSON that the database holds, apart from requests and settings. */
export const JSON_DOCUMENTS = {
  spec: document('spec', STORED_SPEC),
  choices: document('resolved config', STORED_RESOLVED_CONFIG),
  plan: document('plan', STORED_PLAN),
  specText: document(
    'spec text',
    z.object({ text, files: storedMapSchema(text), isEdit: z.boolean().optional() }),
  ),
  runState: document('run state', STORED_RUN_STATE),
  rollout: document('rollout', STORED_ROLLOUT),
  rolloutItem: document('rollout item', STORED_ROLLOUT_ITEM),
  attempts: document('attempts', STORED_ATTEMPTS),
  changedHosts: document('changed hosts', z.array(HostIdSchema)),
  orderState: document('order state', STORED_ORDER_STATE),
  message: document('message', StoredMessageSchema),
  findings: document('findings', z.array(StoredMessageSchema)),
  labels: document('labels', storedMapSchema(text)),
  cidrs: document('CIDRs', StringListSchema),
  machine: document(
    'machine',
    z.object({ machineId: textOrNull, productUuid: textOrNull, macs: textOrNull }),
  ),
  inventory: document('inventory', inventory),
  facts: document('facts', facts),
  receiver: document('receiver', receiver),
  notices: document('notices', z.array(notice)),
  address: document('address', z.object({ to: text, secret: text })),
} as const

/** The parameters of each kind of request. */
export const REQUEST_DOCUMENTS: ReadonlyMap<string, JsonDocument<unknown>> = new Map(
  Object.entries(REQUESTS).map(([kind, { params }]) => [
    kind,
    document(`${kind} request`, lenientSchemaOf<unknown>(params, 'filled')),
  ]),
)
