import * as z from 'zod'
import {
  HostFactsMessageSchema,
  InventorySchema,
  ObservedNodeSchema,
  type NotificationChannelResponse,
  REQUESTS,
} from '@drover/protocol'
import { BackupTargetSchema, DrillResultSchema } from '@drover/protocol/backups'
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
  STORED_RESOLVED_CONFIG,
  STORED_ORDER_STATE,
  STORED_PLAN,
  STORED_RUN_STATE,
  STORED_SPEC,
} from './plan-schemas.ts'
import type { JsonDocument } from './read-json.ts'
import { STORED_ROLLOUT, STORED_ROLLOUT_ITEM } from './rollout-schemas.ts'
import { lenientSchemaOf } from './lenient-schema.ts'

const [text, number] = [z.string(), z.number()]
const [textOrNull, numberOrNull] = [text.nullable(), number.nullable()]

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

const drillResult = lenientSchemaOf(DrillResultSchema, 'required')

/** Every kind of JSON that the database holds, apart from requests and settings. */
export const JSON_DOCUMENTS = {
  spec: document('spec', STORED_SPEC),
  choices: document('resolved config', STORED_RESOLVED_CONFIG),
  plan: document('plan', STORED_PLAN),
  specText: document('spec text', z.object({ text, files: storedMapSchema(text) })),
  runState: document('run state', STORED_RUN_STATE),
  rollout: document('rollout', STORED_ROLLOUT),
  rolloutItem: document('rollout item', STORED_ROLLOUT_ITEM),
  attempts: document('attempts', STORED_ATTEMPTS),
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

/** The schema of each setting's value, by the part of its key before any slash. */
const SETTINGS: Readonly<Record<string, z.ZodType>> = {
  epoch: number,
  'epoch-seen': number,
  'api-level': number,
  'backup-targets': z.array(lenientSchemaOf(BackupTargetSchema, 'filled')),
  'is-backup': z.boolean(),
  'copies-have-own-keys': z.boolean(),
  'copies-reencrypt-after': number,
  'legacy-backups-until': number,
  'recovery-keys': z.array(z.looseObject({ recipient: text, addedAt: number, by: text })),
  'deleted-backups': z.array(z.looseObject({ uid: text, name: text, at: number })),
  'copies-to-delete': z.array(z.looseObject({ key: text, sha256: text })),
  boots: z.looseObject({ seen: StringListSchema, at: number }),
  'join-token-pin': text,
  foretold: StringListSchema,
  mutes: storedMapSchema(
    z.array(z.looseObject({ type: text, host: textOrNull, reason: text, by: text, until: numberOrNull })),
  ),
  kubeconfigs: storedMapSchema(
    z.array(z.looseObject({ id: text, user: text, role: text, token: text, expiresAt: number })),
  ),
  drills: storedMapSchema(
    z.looseObject({
      last: drillResult,
      lastProved: drillResult.nullable(),
      unresolved: drillResult.optional(),
    }),
  ),
  'etcd-defrag': z.looseObject({
    id: text,
    uid: text,
    state: text,
    members: z.array(z.looseObject({ hostId: text, state: text })),
    step: z.looseObject({ kind: text, host: text, order: text }).nullable(),
  }),
  'free-space': storedMapSchema(z.array(z.tuple([number, number]))),
  takeover: z.looseObject({
    at: number,
    previous: StringListSchema,
    awaited: storedMapSchema(z.looseObject({ servers: StringListSchema, needed: number })).nullable(),
  }),
  superseded: z.looseObject({ epoch: number, endpoints: StringListSchema, at: number }),
  'holder-urls': StringListSchema,
  restore: z.looseObject({
    since: number,
    detectedBy: textOrNull,
    epochSeen: number,
    hosts: storedMapSchema(storedMapSchema(text)),
    confirmed: z.looseObject({ by: text, at: number }).nullable(),
  }),
}

/** Returns the JSON document type for a setting. An unlisted setting may hold any JSON. */
export const settingDocument = (key: string): JsonDocument<unknown> => {
  const [name = key] = key.split('/')
  return document(`setting ${name}`, SETTINGS[name] ?? z.unknown())
}
