import * as z from 'zod'
import { ConditionsSchema } from '../core/kubernetes/workload.ts'

// These schemas have only the fields that the health checks read.

const strings = () => z.record(z.string(), z.string()).default({})

export const listOf = <T extends z.ZodType>(item: T) =>
  z.lazy(() =>
    z.object({
      items: z
        .array(item)
        .nullish()
        .transform((items) => items ?? []),
    }),
  )

export const NodeSchema = z.lazy(() =>
  z.object({
    metadata: z.object({ name: z.string(), annotations: strings(), labels: strings() }),
    spec: z
      .object({
        podCIDRs: z.array(z.string()).default([]),
        unschedulable: z.boolean().default(false),
        taints: z.array(z.object({ key: z.string(), effect: z.string() })).default([]),
      })
      .prefault({}),
    status: z
      .object({
        conditions: ConditionsSchema,
        addresses: z.array(z.object({ type: z.string(), address: z.string() })).default([]),
        nodeInfo: z.object({ kubeletVersion: z.string().default('') }).prefault({}),
      })
      .prefault({}),
  }),
)
export type KubeNode = z.infer<typeof NodeSchema>
export const NodeListSchema = listOf(NodeSchema)

export const LeaseSchema = z.lazy(() =>
  z.object({
    spec: z
      .object({ renewTime: z.string().default(''), holderIdentity: z.string().default('') })
      .prefault({}),
  }),
)
export const LeaseListSchema = listOf(LeaseSchema)

/** A Deployment or DaemonSet. */
export const WorkloadSchema = z.lazy(() =>
  z.object({
    metadata: z.object({ generation: z.number().default(0) }).prefault({}),
    spec: z
      .object({
        replicas: z.number().optional(),
        selector: z.object({ matchLabels: strings() }).prefault({}),
      })
      .prefault({}),
    status: z
      .object({
        observedGeneration: z.number().optional(),
        replicas: z.number().default(0),
        updatedReplicas: z.number().default(0),
        availableReplicas: z.number().default(0),
        numberAvailable: z.number().default(0),
        conditions: ConditionsSchema,
      })
      .prefault({}),
  }),
)
export type Workload = z.infer<typeof WorkloadSchema>

export const PodRestartsSchema = z.lazy(() =>
  z.object({
    metadata: z.object({ deletionTimestamp: z.string().optional() }).prefault({}),
    status: z.object({
      containerStatuses: z.array(
        z.object({
          ready: z.boolean(),
          lastState: z.object({ terminated: z.object({ reason: z.string() }).optional() }),
        }),
      ),
    }),
  }),
)

export const ObjectListSchema = listOf(z.unknown())

export const ApiServiceListSchema = listOf(
  z.lazy(() =>
    z.object({
      metadata: z.object({ name: z.string() }),
      status: z.object({ conditions: ConditionsSchema }).prefault({}),
    }),
  ),
)

export const EndpointSliceListSchema = listOf(
  z.lazy(() =>
    z.object({
      endpoints: z
        .array(
          z.object({
            addresses: z.array(z.string()),
            conditions: z.object({ ready: z.boolean().default(true) }).prefault({}),
          }),
        )
        .nullish(),
    }),
  ),
)

export const EndpointsSchema = z.lazy(() =>
  z.object({
    subsets: z.array(z.object({ addresses: z.array(z.object({ ip: z.string() })).default([]) })).default([]),
  }),
)
