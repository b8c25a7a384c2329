import { type Finding, type HostTraits, type Said, say } from '@drover/protocol'
import type { ClusterRow } from '../store/clusters.ts'
import { membersOf, type World } from '../world/world.ts'

type RunFolder = NonNullable<HostTraits['run']>

/** The free shares of `/run` below which the operator is informed, and below which it needs attention. */
const [SOON, URGENT] = [0.2, 0.1]

/** Returns the free share of space or inodes, whichever is lower. A file system may have no inode limit. */
const leftOf = ({ mb, freeMb, files, freeFiles }: RunFolder): number =>
  Math.min(freeMb / Math.max(1, mb), files === 0 ? 1 : freeFiles / files)

const saidOf = (host: string, { mb, freeMb, freeFiles, log }: RunFolder): Said => {
  const about = { host, free: freeMb, files: freeFiles }
  if (log === undefined || log.mb < mb * SOON) return say('finding.run-fills', about)
  const [namespace = '', pod = ''] = log.pod.split('/')
  return say('finding.run-log', { host, free: freeMb, size: log.mb, namespace, pod })
}

/** Reports each host of a cluster whose `/run` is nearly full, because no container can start once it is. */
export const findFullRunFolders = (world: World, { settled: { roles } }: ClusterRow): readonly Finding[] =>
  membersOf(world, roles).flatMap(({ id, name, inventory }) => {
    const run = inventory.sections.state?.traits?.run
    const left = run === undefined ? 1 : leftOf(run)
    return run === undefined || left >= SOON
      ? []
      : [{ level: left < URGENT ? 'asks' : 'note', said: saidOf(name, run), on: [id] }]
  })
