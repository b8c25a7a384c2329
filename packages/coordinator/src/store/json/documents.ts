import * as z from 'zod'
import {
  HostFactsMessageSchema,
  InventorySchema,
  NodeSeenSchema,
  type Receiver,
  REQUESTS,
} from '@drover/protocol'
import type { Answer } from '@drover/protocol/say'
import type { Notice } from '../../core/notify/notices.ts'
import { ANY_OBJECT, mapOf, MESSAGE, objectOf, STRINGS } from './object-of.ts'
import {
  STORED_ATTEMPTS,
  STORED_CHOICES,
  STORED_ORDER_STATE,
  STORED_PLAN,
  STORED_RUN_STATE,
  STORED_SPEC,
} from './plan-schemas.ts'
import type { Document } from './read-json.ts'
import { shapeOf } from './shape-of.ts'

const [text, number] = [z.string(), z.number()]
const [textOrNull, numberOrNull] = [text.nullable(), number.nullable()]

const document = <T>(name: string, schema: z.ZodType<T>): Document<T> => ({ name, schema })

/** Facts that an older agent didn't report get their defaults, as on the wire. */
const facts = z.object({
  value: z.object({
    facts: shapeOf(HostFactsMessageSchema.shape.facts, 'filled'),
    cluster: z
      .object({ ready: z.boolean(), nodes: mapOf(shapeOf(NodeSeenSchema, 'filled')).nullable() })
      .nullable(),
  }),
  seenAt: number,
  boot: text.exactOptional(),
})

const inventory = z.object({
  sections: shapeOf(InventorySchema, 'filled'),
  seenAt: mapOf(number),
  rttUs: mapOf(number).exactOptional(),
})

const receiver = objectOf<Receiver>({
  name: text,
  form: text,
  at: text,
  cluster: textOrNull,
  quiet: textOrNull,
  timeZone: text,
  sentAt: numberOrNull,
  failure: textOrNull,
})

const notice = objectOf<Notice>({
  id: text,
  cause: objectOf<Answer>({
    kind: text,
    mark: text,
    cluster: textOrNull,
    about: STRINGS,
    sentence: text,
    lines: STRINGS,
    to: ANY_OBJECT.nullable(),
  }),
  since: number,
  goneAt: numberOrNull,
  isTold: z.boolean(),
  tries: number,
  retryAt: number,
})

/** Every kind of JSON that the database holds, apart from requests and settings. */
export const DOCUMENTS = {
  spec: document('spec', STORED_SPEC),
  choices: document('resolved config', STORED_CHOICES),
  plan: document('plan', STORED_PLAN),
  specText: document('spec text', z.object({ text, files: mapOf(text) })),
  runState: document('run state', STORED_RUN_STATE),
  attempts: document('attempts', STORED_ATTEMPTS),
  orderState: document('order state', STORED_ORDER_STATE),
  message: document('message', MESSAGE),
  findings: document('findings', z.array(MESSAGE)),
  labels: document('labels', mapOf(text)),
  cidrs: document('CIDRs', STRINGS),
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
export const REQUEST_DOCUMENTS: ReadonlyMap<string, Document<unknown>> = new Map(
  Object.entries(REQUESTS).map(([kind, { params }]) => [
    kind,
    document(`${kind} request`, shapeOf<unknown>(params, 'filled')),
  ]),
)

/** The schema of each setting's value, by the part of its key before any slash. */
const SETTINGS: Readonly<Record<string, z.ZodType>> = {
  epoch: number,
  'epoch-seen': number,
  'api-level': number,
  'is-backup': z.boolean(),
  'copies-have-own-keys': z.boolean(),
  'copies-reencrypt-after': number,
  'copies-to-delete': z.array(z.looseObject({ key: text, sha256: text })),
  boots: z.looseObject({ seen: STRINGS, at: number }),
  foretold: STRINGS,
  'free-space': mapOf(z.array(z.tuple([number, number]))),
  restore: z.looseObject({
    since: number,
    detectedBy: textOrNull,
    epochSeen: number,
    hosts: mapOf(mapOf(text)),
    confirmed: z.looseObject({ by: text, at: number }).nullable(),
  }),
}

/** Returns the JSON document type for a setting. An unlisted setting may hold any JSON. */
export const settingDocument = (key: string): Document<unknown> => {
  const [name = key] = key.split('/')
  return document(`setting ${name}`, SETTINGS[name] ?? z.unknown())
}
