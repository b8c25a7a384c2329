import * as z from 'zod'
import { claimManifestSchema, claimRefSchema, claimSchema, omissionsSchema } from '../volumes/claim.ts'

/** A page of the cluster's PersistentVolumeClaims, by `NAMESPACE/NAME`. */
export const CLAIMS = {
  params: z.strictObject({
    after: z.string().max(400),
    only: claimRefSchema().nullable(),
    /** These two are ignored. Without them, a Drover agent of 0.41.0 reports no mounts and no writers. */
    mounts: z.literal(true).optional(),
    writers: z.literal(true).optional(),
    /** Also report where each CSI or NFS volume is. A coordinator before 0.42.0 refuses such a report. */
    sources: z.literal(true).optional(),
  }),
  report: z.strictObject({
    claims: z.array(claimSchema()),
    hasMore: z.boolean(),
    /** True if a workload is still scaled to zero for a backup. */
    hasStopped: z.boolean(),
  }),
} as const

/**
 * Reports which of the given volume folders are missing on a host. Any cluster member can answer, not only a
 * server.
 */
export const VOLUME_FOLDERS = {
  params: z.strictObject({ paths: z.array(z.string().max(4096)) }),
  report: z.strictObject({ missing: z.array(z.int().min(0)).describe('indexes of paths') }),
} as const

const FolderParamsSchema = z.strictObject({
  storage: z.string().max(1024),
  path: z.string().max(4096),
  omit: omissionsSchema().optional(),
})

const MountParamsSchema = FolderParamsSchema.omit({ path: true }).extend({
  mount: z.strictObject({ pod: z.string().max(64), volume: z.string().max(253) }),
})

/**
 * Adds up the files in a volume's folder below `storage`, or in a pod's mount of a CSI or NFS volume. For a
 * huge tree, the result is only a lower bound.
 */
export const VOLUME_SIZE = {
  params: z.union([FolderParamsSchema, MountParamsSchema]),
  report: z.strictObject({ bytes: z.int().min(0) }),
} as const

/** The size of the disk that holds this folder, or would hold it, and its free space. */
export const VOLUME_ROOM = {
  params: z.strictObject({ storage: z.string().max(1024) }),
  report: z.strictObject({ freeBytes: z.int().min(0), diskBytes: z.int().min(0) }),
} as const

/** Groups these claims with the other claims of their pods, and estimates where each group's pods fit. */
export const CLAIM_PODS = {
  params: z.strictObject({
    claims: z.array(z.string().max(400)).describe('NAMESPACE/NAME'),
    nodes: z.array(z.string().max(253)).describe('the Nodes to try, in this order'),
  }),
  report: z.strictObject({
    groups: z.array(
      z.strictObject({
        claims: z.array(z.string().max(400)),
        node: z.string().max(253).nullable().describe('null if the pods fit on none'),
        unready: z.string().max(600).nullable().describe('null if every pod is ready'),
        isUnused: z.literal(true).optional().describe('set if no pod uses the claims'),
      }),
    ),
  }),
} as const

const volumeNameManagerSchema = () =>
  z.string().max(128).nullable().describe("the tool whose manifest names the claim's volume, such as `helm`")

/** What a backup stores to create a claim again. Null if the claim doesn't exist or is too large. */
export const CLAIM_MANIFEST = {
  params: z.strictObject({ claim: claimRefSchema() }),
  report: z
    .strictObject({ json: claimManifestSchema(), volumeNameManager: volumeNameManagerSchema() })
    .nullable(),
} as const

/** Such as `Deployment shop/web`. */
const UserSchema = z.string().max(400)

/** Something that a pod has on its host, and may lack on another. */
const HostTieSchema = z.strictObject({
  user: UserSchema,
  kind: z
    .enum(['host-path', 'host-port', 'image', 'node-name', 'node-selector'])
    .describe("image: it is never pulled, and the other Node doesn't list it"),
  value: z.string().max(1024),
  isRequired: z.boolean().describe("a workload that runs now can't start without it"),
  holdsData: z.boolean().describe('a hostPath that the pod may write its own files to'),
})
export type HostTie = z.infer<typeof HostTieSchema>

const ClaimUseSchema = z.strictObject({
  claim: z.string().max(400),
  users: z
    .array(z.strictObject({ name: UserSchema, gitOpsTool: z.string().max(400).nullable() }))
    .describe('the workloads, CronJobs, Jobs and pods that use it or would'),
  stopObstacle: z.string().max(800).nullable().describe('why `workload.stop` would fail'),
  ownerPod: z.string().max(253).nullable().describe('the pod that the claim is deleted with'),
  volumeNameManager: volumeNameManagerSchema(),
  ties: z.array(HostTieSchema),
})
export type ClaimUse = z.infer<typeof ClaimUseSchema>

/** What the steps of a restore or a move would meet, if each claim went to its `node`. */
export const CLAIM_USERS = {
  params: z.strictObject({
    claims: z.array(z.strictObject({ claim: claimRefSchema(), node: z.string().max(253) })),
  }),
  report: z.strictObject({ claims: z.array(ClaimUseSchema).describe('the first ones that fit') }),
} as const

/** An object that k3s has applied from one of Drover's manifests. `namespace` is empty if it has none. */
const ManifestObjectSchema = z.strictObject({
  file: z.string().max(253),
  kind: z.string().max(253),
  namespace: z.string().max(253),
  name: z.string().max(253),
})
export type ManifestObject = z.infer<typeof ManifestObjectSchema>

/** The bound claims that would be deleted with an object of these manifests. */
export const CLAIM_HOLDERS = {
  params: z.strictObject({ files: z.array(z.string().max(253)) }),
  report: z.strictObject({
    claims: z.array(z.strictObject({ claim: z.string().max(400), holders: z.array(ManifestObjectSchema) })),
  }),
} as const

const OtherFilesSchema = z.strictObject({
  paths: z.array(z.string().max(400)).describe('the largest files and folders, relative to the volume'),
  bytes: z.int().min(0),
})
export type OtherFiles = z.infer<typeof OtherFilesSchema>

/** The files in a volume's folder that aren't its database's. Null if it has no database that Drover knows. */
export const OTHER_FILES = { params: FolderParamsSchema, report: OtherFilesSchema.nullable() } as const

/** The Deployments and StatefulSets that have fewer available pods than they want. */
export const UNREADY_WORKLOADS = {
  params: z.strictObject({ explains: z.literal(true).optional() }),
  report: z.strictObject({
    names: z.array(UserSchema),
    problems: z
      .array(z.strictObject({ name: UserSchema, problem: z.string().max(400) }))
      .optional()
      .describe('with `explains`, for the first of them'),
  }),
} as const
