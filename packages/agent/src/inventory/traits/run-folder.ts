import { readdir, stat, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import type { HostTraits } from '@drover/protocol'
import * as z from 'zod'
import { parseJsonAs } from '../../core/json.ts'
import { MIB } from '../../core/disk-space.ts'
import { readText } from '../read-files.ts'

type RunFolder = NonNullable<HostTraits['run']>

const TMPFS = 0x01_02_19_94
/** containerd keeps a folder here for each running container. */
const CONTAINERS = 'k3s/containerd/io.containerd.runtime.v2.task/k8s.io'

const SpecSchema = z.object({
  annotations: z.object({
    'io.kubernetes.cri.sandbox-namespace': z.string(),
    'io.kubernetes.cri.sandbox-name': z.string(),
  }),
})

const podOf = async (folder: string): Promise<string | null> => {
  const spec = parseJsonAs(SpecSchema, (await readText(join(folder, 'config.json'))) ?? '')
  if (spec === null) return null
  const { annotations } = spec
  return `${annotations['io.kubernetes.cri.sandbox-namespace']}/${annotations['io.kubernetes.cri.sandbox-name']}`
}

/**
 * Finds the largest runc log of any container. Each failed command in a container, such as a probe, adds to
 * it.
 */
const readLargestRuncLog = async (run: string): Promise<RunFolder['log'] | null> => {
  const containers = join(run, CONTAINERS)
  const ids = await readdir(containers).catch(() => [])
  const sizes = await Promise.all(
    ids.map(async (id) => {
      const found = await stat(join(containers, id, 'log.json')).catch(() => null)
      return { id, mb: Math.floor((found?.size ?? 0) / MIB) }
    }),
  )
  const [largest] = sizes.toSorted((a, b) => b.mb - a.mb)
  if (largest === undefined || largest.mb === 0) return null
  const pod = await podOf(join(containers, largest.id))
  return pod === null ? null : { pod: pod.slice(0, 320), mb: largest.mb }
}

/** Reads the free space and the largest runc log of the file system at `run`, which is normally /run. */
export const readTmpfsUsageAt = async (run: string): Promise<RunFolder> => {
  const { bsize, blocks, bavail, files, ffree } = await statfs(run)
  const log = await readLargestRuncLog(run)
  return {
    mb: Math.floor((blocks * bsize) / MIB),
    freeMb: Math.floor((bavail * bsize) / MIB),
    files,
    freeFiles: ffree,
    ...(log === null ? {} : { log }),
  }
}

/**
 * Reads the usage of `/run`, a small tmpfs that stops containers from starting when it is full. Returns null
 * if it isn't a tmpfs.
 */
export const readRunTmpfsUsage = async (): Promise<RunFolder | null> =>
  (await statfs('/run')).type === TMPFS ? readTmpfsUsageAt('/run') : null
