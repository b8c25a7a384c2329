import * as z from 'zod'

/** A host's use of CPU, memory and disk. */
export const ResourceUsageSchema = z.lazy(() =>
  z.strictObject({
    cpuPercent: z.int().min(0).max(100).describe('of all CPUs together'),
    memoryUsedMb: z.int().min(0).describe('without caches that the kernel can reclaim'),
    memoryMb: z.int().min(0),
    diskUsedMb: z.int().min(0).describe("on the file system of k3s's data, including reserved blocks"),
    diskMb: z.int().min(0),
  }),
)
export type ResourceUsage = z.infer<typeof ResourceUsageSchema>
