import * as z from 'zod'
import type { DeepReadonly } from '../base/json.ts'
import { defineFact, defineFactWithView } from './define-fact.ts'
import { Sha256Schema } from '../base/ids.ts'
import { k3sFoldersShape } from '../k3s/folders.ts'
import { AppliedRevisionSchema } from '../k3s/applied-revision.ts'
import { ClusterClaimSchema } from '../k3s/claim.ts'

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

type ReportedK3s = DeepReadonly<z.infer<typeof K3sFactSchema>>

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
}: ReportedK3s): Omit<ReportedK3s, 'restarts' | 'lastFatal'> => ({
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

/** The version and hash of the installed `/usr/local/bin/k3s`, or null if there is none. */
export const k3sBinaryFact = defineFact({
  schema: z.lazy(() => z.strictObject({ version: z.string().max(64), sha256: Sha256Schema }).nullable()),
  bare: null,
})

/** The air-gap image archives in k3s's images folder, as a map from name to SHA-256. */
export const imagesFact = defineFact({
  schema: z.lazy(() => z.record(z.string().max(128), Sha256Schema)),
  bare: {},
})

/** The folders that `folders.link` has prepared on the host. */
export const k3sFoldersFact = defineFact({
  schema: z.lazy(() => z.strictObject(k3sFoldersShape())),
  bare: {},
})

/** The host's record of the cluster that it belongs to. */
export const clusterClaimFact = defineFact({ schema: ClusterClaimSchema.nullable(), bare: null })

/** The revision of the spec of which the host has last run a step. Drover agents before 0.42.0 have none. */
export const appliedRevisionFact = defineFactWithView({
  schema: AppliedRevisionSchema.optional(),
  bare: undefined,
  view: (): undefined => undefined,
})

export const MAX_REPORTED_UNREADY_PODS = 5

/**
 * Marks an entry in the list of unready pods as one of k3s's packaged Deployments. A server lists these
 * Deployments before its pods.
 */
export const LATE_DEPLOYMENT_PREFIX = 'Deployment '

/**
 * Pods that were ready before the host's k3s upgrade and are not ready now, formatted as `shop/web-1
 * (CrashLoopBackOff)`. Null while the host can't get their status from the Kubernetes API.
 */
export const podsUnreadyAfterUpgradeFact = defineFact({
  schema: z.lazy(() => z.array(z.string().max(400)).max(MAX_REPORTED_UNREADY_PODS).readonly().nullable()),
  bare: [],
})
