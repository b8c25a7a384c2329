// Ages the repository of a volume site, and measures what its copies then cost on the network.
import { hash } from 'node:crypto'
import { globSync, mkdirSync, writeFileSync } from 'node:fs'
import type { Socket } from 'node:net'
import { dirname, join } from 'node:path'
import { REPOSITORY_COPIES_FOLDER, repositoryPathOf } from '@drover/protocol/volumes'
import { repositoryOf } from '../../../packages/coordinator/src/backups/volumes/open-repository.ts'
import { deleteFiles } from '../../../packages/coordinator/src/backups/volumes/repository-files.ts'
import type { useVolumeSite } from './volume-site.ts'

type Site = ReturnType<typeof useVolumeSite>

export const repositoryOfHome = ({ fixture: { coordinator } }: Site) =>
  repositoryOf(coordinator.context, coordinator.context.state.clusters.get('home').uid)

/** Puts small packs into the repository and its copies, and has the coordinator delete others. */
export const ageRepository = async (
  site: Site,
  counts: { present: number; deleted: number },
): Promise<void> => {
  const packOf = (content: string): string => `data/${hash('sha256', content)}`
  const copies = globSync(Object.values(site.roots).map((root) => `${root}${REPOSITORY_COPIES_FOLDER}/*`))
  for (const folder of [site.repository(), ...copies])
    for (let at = 0; at < counts.present; at += 1) {
      const path = join(folder, repositoryPathOf(packOf(String(at))))
      mkdirSync(dirname(path), { recursive: true })
      writeFileSync(path, String(at))
    }
  const deleted = Array.from({ length: counts.deleted }, (_, at) => packOf(`deleted ${String(at)}`))
  await deleteFiles(repositoryOfHome(site), deleted)
}

/** Makes the next scheduled backup, and returns the bytes that pass to and from each host for its copy. */
export const measureCopyTraffic = async (site: Site): Promise<number> => {
  const { server } = site.fixture.coordinator.app
  const sockets: Socket[] = []
  let kind = ''
  site.before = (order) => (kind = order.kind)
  const note = (socket: Socket): void => {
    if (kind === 'volume.copy') sockets.push(socket)
  }
  server.on('secureConnection', note)
  await site.nextBackup()
  await site.awaitIdle()
  await site.awaitCopies()
  server.off('secureConnection', note)
  const bytes = sockets.reduce((sum, { bytesRead, bytesWritten }) => sum + bytesRead + bytesWritten, 0)
  return bytes / (await site.list()).copies.length
}
