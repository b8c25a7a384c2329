import * as z from 'zod'

/** The preferred version of each API group, from `/apis`. */
export const ApiGroupsSchema = z.object({
  groups: z.array(z.object({ preferredVersion: z.object({ groupVersion: z.string() }) })),
})

/** The resources of one API version. A subresource has a name such as `clusters/scale`. */
export const ApiResourcesSchema = z.object({
  resources: z.array(z.object({ name: z.string(), kind: z.string(), namespaced: z.boolean() })),
})

export const CustomOwnerSchema = z.object({
  metadata: z.object({ deletionTimestamp: z.string().optional() }),
  status: z.object({ completionTime: z.unknown().optional(), finishedAt: z.unknown().optional() }).catch({}),
})

/** Kubernetes leaves out a number of zero. */
export const ScaleSchema = z.object({ spec: z.object({ replicas: z.number().default(0) }).prefault({}) })

/**
 * True if the owner is being deleted or has run to its end, as a Tekton run or an Argo Workflow does. A phase
 * such as `Failed` doesn't count, because a database reports that while it lacks pods.
 */
export const hasOwnerEnded = ({ metadata, status }: z.infer<typeof CustomOwnerSchema>): boolean =>
  metadata.deletionTimestamp !== undefined || Boolean(status.completionTime) || Boolean(status.finishedAt)
