import * as z from 'zod'
import type { DeepReadonly } from '../frozen.ts'
import { defineFactWithView } from './define-fact.ts'

const K3sFactSchema = z.lazy(() =>
  z.strictObject({
    role: z.enum(['server', 'agent']),
    state: z.enum(['stopped', 'starting', 'active', 'failed']),
    wasActive: z.boolean(),
    current: z.boolean().describe('it was started with the config and binary that are on disk now'),
    incarnation: z.int().min(0),
    runs: z
      .string()
      .max(64)
      .optional()
      .describe('the version that it was last started with; absent where that is not known'),
    datastore: z
      .enum(['sqlite', 'etcd'])
      .optional()
      .describe('of a server, what its disk holds; absent where there is none yet'),
    shared: z
      .int()
      .optional()
      .describe(
        "of an agent, with which revision of the settings that it takes over from its servers it was last started; absent: its Drover agent doesn't record that",
      ),
    certificates: z
      .int()
      .optional()
      .describe(
        'how often Drover has given it new certificates; absent: its Drover agent is too old to do that',
      ),
    disabled: z.literal(true).optional().describe("it is up, but wouldn't start at boot"),
    restarts: z.int().describe("systemd's NRestarts: rising means a crash loop"),
    lastFatal: z.string().max(400).nullable().describe('the last line of level fatal, for people'),
  }),
)

type Reported = DeepReadonly<z.infer<typeof K3sFactSchema>>

/** Drops the fields that are only for display. */
const toPlannerView = ({
  role,
  state,
  wasActive,
  current,
  incarnation,
  runs,
  datastore,
  shared,
  certificates,
  disabled,
}: Reported): Omit<Reported, 'restarts' | 'lastFatal'> => ({
  role,
  state,
  wasActive,
  current,
  incarnation,
  ...(runs === undefined ? {} : { runs }),
  ...(datastore === undefined ? {} : { datastore }),
  ...(shared === undefined ? {} : { shared }),
  ...(certificates === undefined ? {} : { certificates }),
  ...(disabled === undefined ? {} : { disabled }),
})

/** The state of the k3s systemd unit, or null if Drover has not installed one. */
export const k3sFact = defineFactWithView({
  schema: K3sFactSchema.nullable(),
  bare: null,
  view: (reported) => (reported === null ? null : toPlannerView(reported)),
})

/** Returns true if k3s is starting or active. */
export const isK3sRunning = (k3s: { readonly state: string } | null | undefined): boolean =>
  k3s?.state === 'starting' || k3s?.state === 'active'
