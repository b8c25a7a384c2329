import { execFileSync } from 'node:child_process'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { quarantineForeignFiles } from '../../../packages/coordinator/src/backups/volumes/authenticate-files.ts'
import { checkRepository } from '../../../packages/coordinator/src/backups/volumes/check-repository.ts'
import {
  openRepository,
  repositoryOf,
} from '../../../packages/coordinator/src/backups/volumes/open-repository.ts'
import { pruneRepository } from '../../../packages/coordinator/src/backups/volumes/prune-repository.ts'
import { startTestCoordinator } from '../../kit/coordinator/coordinator.ts'
import { cacheRestic, passwordOfHome } from '../../kit/coordinator/volume-host.ts'
import { findRestic } from '../../kit/restic.ts'
import { unpackReleaseFixture } from '../released/unpack.ts'

const restic = findRestic()

it.skipIf(restic === null)(
  'the repository of 0.15.0 is authentic and complete, and restores after a prune',
  async () => {
    const home = unpackReleaseFixture('.', 'coordinator-home-a8c18f6a.tar.gz')
    onTestFinished(() => rmSync(home, { recursive: true, force: true }))
    const coordinator = await startTestCoordinator({ root: join(home, 'coordinator') })
    onTestFinished(() => coordinator.stop())
    await cacheRestic(coordinator, restic)
    const { context } = coordinator
    const job = { context, cluster: context.state.clusters.get('home'), signal: new AbortController().signal }
    const repository = repositoryOf(context, job.cluster.uid)
    await openRepository(context, repository)
    expect(
      await quarantineForeignFiles(context, repository, ['keys', 'index', 'snapshots', 'records']),
    ).toEqual([])
    expect(await checkRepository(job, repository)).toBe(true)
    await pruneRepository(job, repository)
    const read = (claim: string, file: string) =>
      repository.volumes.backups.get(claim).map(({ snapshot }) =>
        execFileSync(restic, ['-r', repository.folder, '--no-cache', 'dump', snapshot, `/volume/${file}`], {
          input: passwordOfHome(coordinator),
          encoding: 'utf8',
        }).trim(),
      )
    expect(read('shop/files', 'hello.txt')).toEqual(['hello 2', 'hello 1'])
    expect(read('shop/data', 'dump')).toEqual([execFileSync('seq', ['100'], { encoding: 'utf8' }).trim()])
  },
)
