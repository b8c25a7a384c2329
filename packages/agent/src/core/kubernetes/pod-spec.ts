import * as z from 'zod'
import { WorkloadPodSchema } from './workload-pods.ts'

const text = z.string().default('')

const ContainerSchema = z.looseObject({
  name: text,
  image: text,
  ports: z.array(z.looseObject({ hostPort: z.number().optional() })).default([]),
  resources: z.looseObject({ limits: z.record(z.string(), z.string()).default({}) }).prefault({}),
  volumeMounts: z.array(z.looseObject({ name: text, readOnly: z.boolean().optional() })).default([]),
})
export type Container = z.infer<typeof ContainerSchema>

export const HostPathSchema = z.object({ path: z.string(), type: text })

/** Keeps the fields that it doesn't list, so that another pod can be made from the result. */
export const PodSpecSchema = WorkloadPodSchema.shape.spec
  .extend({
    containers: z.array(ContainerSchema).default([]),
    initContainers: z.array(ContainerSchema).default([]),
    volumes: z
      .array(
        z.looseObject({
          name: z.string(),
          persistentVolumeClaim: z.object({ claimName: z.string() }).optional(),
          hostPath: HostPathSchema.optional(),
        }),
      )
      .default([]),
  })
  .loose()
export type PodSpec = z.infer<typeof PodSpecSchema>

export const FullPodSchema = WorkloadPodSchema.extend({ spec: PodSpecSchema })
export type FullPod = z.infer<typeof FullPodSchema>
