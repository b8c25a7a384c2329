import * as z from 'zod'
import {
  Base64Url32BytesSchema,
  HostIdSchema,
  type RequestId,
  Sha256Schema,
  type Time,
  TimeSchema,
} from '../base/ids.ts'
import { SnapshotNameSchema, SnapshotSchema } from '../backups/snapshot.ts'
import { OsUpdateScopeSchema } from '../facts/os-updates.ts'
import { ROTATABLE_CREDENTIALS } from '../k3s/rotation.ts'
import { once } from '../base/once.ts'
import {
  claimBindingSchema,
  claimManifestSchema,
  claimTemplateSchema,
  podCommandSchema,
} from '../volumes/claim.ts'
import { claimOutcomeSchema } from '../volumes/claim-outcome.ts'
import { namespaceExportSchema } from '../volumes/namespace.ts'

/** Defines a kind of one-time operation that a user can request, such as a restore or a snapshot. */
type RequestDefinition<P> = {
  readonly params: z.ZodType<P>
  /**
   * Whether a user must approve the request's plan. Requests without approval only read data or take a
   * snapshot.
   */
  readonly needsApproval: boolean
}

/** Defines a request, inferring the params type. The schema is built on first use. */
const defineRequest = <P>(
  definition: Omit<RequestDefinition<P>, 'params'> & { readonly params: () => z.ZodType<P> },
): RequestDefinition<P> => {
  const params = once(definition.params)
  return Object.freeze({
    ...definition,
    get params() {
      return params()
    },
  })
}

const votersSchema = () =>
  z.array(HostIdSchema).describe('the servers that were up when it was planned, and must be for each step')

const evictsSchema = () => z.boolean().describe('whether its pods are evicted')

const volumeItemSchema = () =>
  z.strictObject({
    claim: claimTemplateSchema(),
    snapshot: Sha256Schema.optional().describe('without it and `from`, the volume starts empty'),
    from: z
      .strictObject({
        host: HostIdSchema,
        volume: z.string(),
        storage: z.string(),
        path: z.string(),
        group: z.int(),
      })
      .optional()
      .describe('in a move, instead of `snapshot`. The claims of a group share pods'),
    volume: z.string(),
    host: HostIdSchema,
    node: z.string(),
    storage: z.string().optional().describe("where its folder is created; default: the request's"),
    replaces: z.boolean().describe('false: it is restored under a new name'),
    load: podCommandSchema().nullable().describe('set if a dump is loaded'),
    manifest: claimManifestSchema().optional(),
    mount: z
      .enum(['new', 'existing'])
      .optional()
      .describe("instead of a folder, `host` fills a new volume of the claim's class, or the claim's own"),
    set: z.string().optional().describe('the claims with the same value are bound in one step'),
    isLost: z.literal(true).optional().describe('the claim has no data that a failure could keep'),
    isPartial: z.literal(true).optional().describe('`volume` exists, and has a partly loaded dump'),
  })

/**
 * A request to restore or move volumes. Each is restored into a new PersistentVolume named `volume`, on
 * `host`.
 */
const restoreVolumesRequest = defineRequest({
  needsApproval: true,
  params: () =>
    z.strictObject({
      storage: z.string(),
      restic: z.record(z.string(), Sha256Schema).describe('by architecture'),
      volumes: z.array(volumeItemSchema()),
      isolatesLoads: z
        .literal(true)
        .optional()
        .describe('always set: without it, 0.37.0 would load a dump while clients can reach the database'),
      endsWithSnapshot: z.literal(true).optional().describe('a plan from before 0.32.0 has no such step'),
      maxStopMinutes: z.int().optional().describe('in a move: how long a workload may be stopped'),
      objects: namespaceExportSchema()
        .extend({
          host: HostIdSchema,
          snapshot: SnapshotNameSchema,
          outside: z.array(z.string()).optional().describe('those outside the namespace, as KIND NAME'),
          emptied: z
            .array(z.string())
            .optional()
            .describe('the claims whose retained volume has lost its data'),
          start: z.array(z.string()).optional().describe('the one-time tasks that run again'),
          retained: z
            .array(z.strictObject({ claim: z.string(), volume: z.string() }))
            .optional()
            .describe('the claims that get their earlier volumes back'),
        })
        .optional()
        .describe("in a namespace's restore: the objects that `host` has read from `snapshot`"),
    }),
})

/** The catalogue of one-off operations that a user can request. */
export const REQUESTS = {
  /**
   * A request for a kubeconfig, encrypted to the requester's key. If `server` is given, the kubeconfig points
   * to that server instead of the cluster's API endpoint.
   */
  kubeconfig: defineRequest({
    needsApproval: false,
    params: () =>
      z.strictObject({
        sealTo: Base64Url32BytesSchema,
        server: HostIdSchema.optional(),
      }),
  }),
  /**
   * A request to delete a cluster. `without` lists permanently lost hosts, which are left untouched. With
   * `release`, Drover only stops managing the cluster and k3s keeps running.
   */
  'delete-cluster': defineRequest({
    needsApproval: true,
    params: () =>
      z.strictObject({
        without: z.array(HostIdSchema).default([]),
        release: z.literal(true).optional(),
      }),
  }),
  /** A request to take a snapshot now. `failed` lists the servers that could not take it. */
  snapshot: defineRequest({
    needsApproval: false,
    params: () =>
      z.strictObject({
        failed: z.array(HostIdSchema).default([]),
      }),
  }),
  /** A request to delete a snapshot. If no host is given, it is deleted from every server that has it. */
  'delete-snapshot': defineRequest({
    needsApproval: true,
    params: () =>
      z.strictObject({
        snapshot: SnapshotNameSchema,
        host: HostIdSchema.exactOptional(),
      }),
  }),
  /**
   * A request to reboot hosts. A host counts as done as soon as it reports a different boot ID, so no host
   * reboots twice.
   */
  reboot: defineRequest({
    needsApproval: true,
    params: () =>
      z.strictObject({
        hosts: z.array(
          z.strictObject({
            id: HostIdSchema,
            boot: z.string().describe('its boot when the reboot was planned'),
            evicts: evictsSchema(),
          }),
        ),
        voters: votersSchema(),
        timeoutMinutes: z.int().min(1),
        inWindow: z.literal(true).optional().describe("only in the spec's upgrade window"),
        powerOff: z
          .strictObject({ last: z.array(HostIdSchema).describe("the coordinator's hosts") })
          .optional()
          .describe('only in requests from before 0.25.0, where it meant a shutdown'),
      }),
  }),
  /** A request to power a cluster off. */
  shutdown: defineRequest({
    needsApproval: true,
    params: () =>
      z.strictObject({
        hosts: z.array(HostIdSchema),
        last: z.array(HostIdSchema).describe("the coordinator's hosts"),
        deadlineMinutes: z.int().min(1),
      }),
  }),
  /** A request to drain hosts and leave their Nodes cordoned. */
  drain: defineRequest({
    needsApproval: true,
    params: () =>
      z.strictObject({
        hosts: z.array(z.strictObject({ id: HostIdSchema, evicts: evictsSchema() })),
        voters: votersSchema(),
      }),
  }),
  /** A request to uncordon hosts' Nodes, whoever cordoned them. */
  uncordon: defineRequest({
    needsApproval: true,
    params: () =>
      z.strictObject({
        hosts: z.array(z.strictObject({ id: HostIdSchema })),
      }),
  }),
  /** A request to install OS updates on some of a cluster's hosts. */
  'os-update': defineRequest({
    needsApproval: true,
    params: () =>
      z.strictObject({
        install: OsUpdateScopeSchema,
        hosts: z.array(HostIdSchema).describe('in the order of their updates, within each role'),
        closesAt: TimeSchema.optional().describe('no host starts after this; absent: no limit'),
      }),
  }),
  /**
   * A request to replace the cluster's data with a snapshot. `fetch` holds the snapshot's metadata if it must
   * be downloaded from a backup, and `without` lists permanently lost hosts.
   */
  restore: defineRequest({
    needsApproval: true,
    params: () =>
      z.strictObject({
        snapshot: SnapshotNameSchema,
        sha256: Sha256Schema,
        fetch: SnapshotSchema.optional(),
        without: z.array(HostIdSchema).optional(),
        onto: HostIdSchema.optional().describe(
          'a free host or a k3s agent of the cluster, which becomes its only server',
        ),
        bindings: z
          .array(claimBindingSchema())
          .optional()
          .describe('stored before 0.42.0; the resolved config has them now'),
      }),
  }),
  /** A request to rotate a cluster's certificates, tokens or keys. */
  rotate: defineRequest({
    needsApproval: true,
    params: () =>
      z.strictObject({
        what: z.enum(ROTATABLE_CREDENTIALS),
        revision: z.int().min(1).describe('the how many-eth of its kind in this cluster'),
        inWindow: z
          .literal(true)
          .optional()
          .describe('only in the window of upgrades that the spec has; absent: right away'),
      }),
  }),
  'restore-volumes': restoreVolumesRequest,
  /**
   * What is left of a recovery besides the spec. It is stored when its plan is approved, and every later run
   * of the spec serves it until it is done or cancelled.
   */
  recover: defineRequest({
    needsApproval: true,
    params: () =>
      z.strictObject({
        hosts: z.array(z.string()).describe('the names of the lost hosts'),
        successors: z.array(HostIdSchema).describe('the hosts that join'),
        reinstalled: z
          .array(z.strictObject({ id: HostIdSchema, was: HostIdSchema }))
          .describe("the successors that take over a lost host's name"),
        claims: z.array(claimOutcomeSchema()),
        isListed: z.boolean().describe('false: the lost hosts may have had further claims'),
        recreates: z
          .array(z.string())
          .describe('the claims that are created again if the snapshot lacks them'),
        kept: z.array(volumeItemSchema()).describe('how to create those of them whose folders have survived'),
        work: restoreVolumesRequest.params.optional().describe('the volumes whose hosts are ready for them'),
        delay: z
          .strictObject({ reason: z.string(), isFailure: z.boolean() })
          .optional()
          .describe("why other claims can't be restored yet"),
      }),
  }),
} as const

export type RequestKind = keyof typeof REQUESTS
export type RequestParams<K extends RequestKind> = z.infer<(typeof REQUESTS)[K]['params']>

export type RequestOfKind<K extends RequestKind> = {
  readonly id: RequestId
  readonly kind: K
  readonly params: RequestParams<K>
  readonly askedBy: string
  readonly askedAt: Time
  readonly state: 'open' | 'done' | 'refused' | 'withdrawn'
}
/**
 * A one-time operation that a user asked for, such as a restore. The planner decides its next step on every
 * pass until it is done, so no list of steps is stored with it.
 */
export type Request = { readonly [K in RequestKind]: RequestOfKind<K> }[RequestKind]
