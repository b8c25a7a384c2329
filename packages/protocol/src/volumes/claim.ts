import * as z from 'zod'

/** The name of a namespace, claim, PersistentVolume, Node or container. */
export const objectNameSchema = () =>
  z
    .string()
    .max(253)
    .regex(/^[a-z0-9](?:[a-z0-9.-]*[a-z0-9])?$/, 'must be a Kubernetes name')

export const claimRefSchema = () =>
  z.strictObject({ namespace: objectNameSchema(), name: objectNameSchema() })
export type ClaimRef = z.infer<ReturnType<typeof claimRefSchema>>

export const claimNameOf = ({ namespace, name }: ClaimRef): string => `${namespace}/${name}`

/** A folder in a host's storage that is named after no claim goes by its own name. */
export const discardedClaimSchema = () =>
  z
    .string()
    .max(400)
    .regex(/^[^\s,/]+(?:\/[^\s,/]+)?$/, 'must be NAMESPACE/NAME')

/** The data needed to recreate a claim and its PersistentVolume. */
export const claimTemplateSchema = () =>
  claimRefSchema().extend({
    labels: z.record(z.string(), z.string()),
    annotations: z.record(z.string(), z.string()),
    storageClass: z.string().max(253),
    capacity: z.string().max(64),
    accessModes: z.array(z.string().max(32)).max(4),
    reclaimPolicy: z.string().max(16),
  })
export type ClaimTemplate = z.infer<ReturnType<typeof claimTemplateSchema>>

export const MAX_VOLUME_SOURCE_CHARS = 4000

const volumeSourceSchema = () =>
  z
    .string()
    .max(MAX_VOLUME_SOURCE_CHARS)
    .describe('the fields of a CSI or NFS PersistentVolume that name its storage, as JSON')

/** A PersistentVolumeClaim, as a server reports it. */
export const claimSchema = () =>
  z.strictObject({
    template: claimTemplateSchema(),
    uid: z.string().max(64),
    isDeleting: z.boolean(),
    /** Null while the claim isn't bound. */
    volume: z
      .strictObject({
        name: z.string().max(253),
        /**
         * Null unless the volume is a folder on one host. Before 0.17.0, this was set only for local-path
         * volumes.
         */
        local: z.strictObject({ node: z.string().max(253), path: z.string().max(4096) }).nullable(),
        /** Set for a CSI or NFS volume with a file system, if the inspection has asked for it. */
        mount: z
          .strictObject({
            /** Pods on several hosts, or other machines, may write to it. */
            isShared: z.boolean(),
            /** A running pod that has it. */
            pod: z.strictObject({ node: z.string().max(253), uid: z.string().max(64) }).nullable(),
          })
          .optional(),
        /** Set for a CSI or NFS volume, if the inspection has asked for its storage. */
        source: volumeSourceSchema().optional(),
        /** Likewise, if a CSI driver keeps the data on the Nodes' own disks: the Nodes known to have it. */
        dataNodes: z.array(z.string().max(253)).optional(),
        /** Set if Drover created the volume. `incomplete`: its dump hasn't been loaded. */
        restore: z.enum(['complete', 'incomplete']).nullable(),
      })
      .nullable(),
    /**
     * `pods` counts the pods that use the claim and haven't ended. `barePod` names one such pod that has no
     * controller.
     */
    pods: z.int().min(0),
    barePod: z.string().max(253).nullable(),
    /** The UIDs of those pods that may write to it, if the inspection has asked for them. */
    writers: z.array(z.string().max(64)).optional(),
  })
export type Claim = z.infer<ReturnType<typeof claimSchema>>

/** A shell command that runs in the pod that uses a claim. */
export const podCommandSchema = () =>
  z.strictObject({ command: z.string().min(1).max(2000), container: objectNameSchema().nullable() })
export type PodCommand = z.infer<ReturnType<typeof podCommandSchema>>

/** Takes the place of a database's name for a volume that has only its log. */
export const DATABASE_LOG = "a database's log"

export const BACKUP_MODES = ['live', 'dump', 'stop', 'pause'] as const
export type BackupMode = (typeof BACKUP_MODES)[number]

/** A folder inside a volume. restic would read the characters that it excludes as a pattern. */
export const subfolderSchema = () =>
  z
    .string()
    .max(256)
    .regex(
      /^(?:(?!\.\.?(?:\/|$)|!)[^/*?[\\\p{Cc}]+(?:\/|$))+$/u,
      'must be a folder inside the volume, such as cache/transcodes, without wildcards',
    )

/** What a backup leaves out of a volume. */
export const omissionsSchema = () =>
  z.strictObject({
    folders: z.array(subfolderSchema()).max(32).readonly(),
    caches: z.boolean().describe('the folders that have a CACHEDIR.TAG'),
  })
export type Omissions = z.infer<ReturnType<typeof omissionsSchema>>

type NewVolume = { readonly storage: string; readonly volume: string; readonly claim: ClaimRef }

/** The folder is named as local-path-provisioner would name it. */
export const restoredFolderOf = ({ storage, volume, claim }: NewVolume): string =>
  `${storage}/${`${volume}_${claim.namespace}_${claim.name}`.slice(0, 255)}`

/**
 * Labels the temporary claim and pod of a restore, with its name for the new PersistentVolume. A provisioner
 * chooses another name, so its volume gets this label too. The claim stays after a failure.
 */
export const LOAD_LABEL = 'drover.io/load'

/** Names a restore's temporary claim, and the pod in which a dump is loaded. */
export const partialClaimOf = ({ claim, volume }: Omit<NewVolume, 'storage'>): ClaimRef => ({
  namespace: claim.namespace,
  name: `${claim.name.slice(0, 40).replace(/[.-]+$/, '')}-partial-${volume.slice(-5)}`,
})

export const MAX_MANIFEST_CHARS = 16_000

export const claimManifestSchema = () =>
  z
    .string()
    .max(MAX_MANIFEST_CHARS)
    .describe("the claim's metadata and spec as JSON, with its field managers")

/** The volume that a claim uses: a Node's folder, or else `source`. */
export const claimBindingSchema = () =>
  z.strictObject({
    claim: claimRefSchema(),
    volume: objectNameSchema(),
    node: z.string().max(253).optional(),
    path: z.string().max(4096).optional(),
    source: volumeSourceSchema().optional(),
    reclaimPolicy: z.string().max(16),
    isRestored: z.boolean().describe('a restore or a move has created the volume'),
  })
export type ClaimBinding = z.infer<ReturnType<typeof claimBindingSchema>>

/** A move copies a volume twice: while its workload runs, and once that has stopped. */
export const movePassSchema = () => z.enum(['first', 'final'])
export type MovePass = z.infer<ReturnType<typeof movePassSchema>>

type StepOfVolume = Readonly<Partial<Record<'volume' | 'id' | 'manifest' | 'pass', string | undefined>>>

/** The tag of the restic snapshot that carries one pass of a move. */
export const moveTagOf = ({ volume = '', pass = '' }: StepOfVolume): string => `${volume}-${pass}`

/**
 * Returns the key under which the planner learns that a step of a restore or a move is done. No host reports
 * this progress. A run keeps it when it continues with another request, so the key names something that only
 * one request has: the new volume, or the `id` of a namespace's objects.
 */
export const restoreProgressKeyOf = (
  kind: string,
  { volume, id, manifest, pass = '' }: StepOfVolume,
): string => `${kind} ${volume ?? id ?? manifest ?? ''} ${pass}`

export type StepOfVolumes = StepOfVolume & { readonly bindings?: readonly StepOfVolume[] }

/**
 * Returns the keys of the progress that a step makes. It may be about one volume, about several, or about
 * none.
 */
export const restoreProgressOf = (kind: string, params: StepOfVolumes): readonly string[] =>
  (params.bindings ?? [params])
    .filter(({ volume, id, manifest }) => (volume ?? id ?? manifest) !== undefined)
    .map((one) => restoreProgressKeyOf(kind, one))

export const isFileName = (name: string): boolean => /^(?!\.\.?$)[^/\0]+$/.test(name)

export const fileNameSchema = () =>
  z
    .string()
    .max(255)
    .refine(isFileName, 'must be the name of a file, without a folder')
    .describe('another name for the file, in the same folder')

export const fileOutcomeSchema = () =>
  z
    .enum(['created', 'replaced', 'unchanged'])
    .describe('`unchanged`: the volume had the file with the same content, owner and mode')
