import { hash } from 'node:crypto'
import { mkdir, readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { writeFileDurably } from '@drover/protocol/node'
import { commit } from '../../fleet/commit.ts'
import type { ChangeDeps, Context } from '../../fleet/context.ts'
import { volumesOf, volumeStatesOf } from './volume-state.ts'
import type { ResticDeps } from '../../hosts/releases/restic-artifact.ts'
import type { StoredRepository } from '../../store/setting-values.ts'
import { loadSpentBudgets } from './disk-budgets.ts'
import { runOwnRestic } from './own-restic.ts'
import { loadRecords } from './records.ts'
import { hasFile, loadDeleted, pathIn, type Repository } from './repository-files.ts'
import type { Watched } from './watch-work.ts'

type Deps = ChangeDeps & ResticDeps & Pick<Context, 'keys'>

/** This file is in the repository's folder during a fetch, so that a restart doesn't take it for complete. */
const FETCHING_FILE = 'fetching'

/** Returns a cluster's repository, or null before its first backup. */
export const repositoryOf = (
  { state, dataDir }: Pick<Context, 'state' | 'dataDir'>,
  uid: string,
): Repository | null => {
  const volumes = volumeStatesOf(state).get(uid)
  const stored = volumes?.repository ?? null
  return volumes === undefined || stored === null
    ? null
    : { ...stored, uid, volumes, folder: join(dataDir.volumes, stored.name) }
}

export const updateRepository = (
  context: ChangeDeps,
  uid: string,
  change: (before: StoredRepository | null) => StoredRepository | null,
): Promise<void> =>
  context.withLock(async () => {
    const volumes = volumesOf(context.state, { uid })
    const changed = change(volumes.repository)
    const all = [...volumeStatesOf(context.state)].flatMap(([id, { repository }]) => {
      const stored = id === uid ? changed : repository
      return stored === null ? [] : [[id, stored] as const]
    })
    await commit(context, { settings: [{ key: 'volume-repositories', value: Object.fromEntries(all) }] })
    volumes.repository = changed
  })

/** Makes a prune due, to free the data that no backup needs. */
export const requestPrune = (context: ChangeDeps, uid: string): Promise<void> =>
  updateRepository(context, uid, (stored) => stored && { ...stored, prunedAt: 0 })

/**
 * Creates the repository's folders, and writes restic's config and key files from the database if they are
 * missing or differ.
 */
export const writeOwnFiles = async ({
  folder,
  config,
  key,
}: Pick<Repository, 'folder' | 'config' | 'key'>): Promise<void> => {
  for (const name of ['keys', 'data', 'index', 'snapshots', 'locks'])
    await mkdir(join(folder, name), { recursive: true, mode: 0o700 })
  const keyPath = join('keys', hash('sha256', Buffer.from(key, 'base64')))
  for (const [path, content] of Object.entries({ config, [keyPath]: key }))
    if ((await readFile(join(folder, path), 'base64').catch(() => null)) !== content)
      writeFileDurably(join(folder, path), Buffer.from(content, 'base64'))
}

/** Removes what a crash has left, and reads the list of backups. A repository that is gone will be fetched. */
export const openRepository = async (
  context: Pick<Context, 'keys' | 'state' | 'now'>,
  repository: Repository,
): Promise<void> => {
  await rm(join(repository.folder, 'tmp'), { recursive: true, force: true })
  if (!(await hasFile(repository, 'snapshots'))) {
    await mkdir(repository.folder, { recursive: true, mode: 0o700 })
    writeFileDurably(pathIn(repository, FETCHING_FILE), '')
  }
  repository.volumes.isFetching = await hasFile(repository, FETCHING_FILE)
  await writeOwnFiles(repository)
  await loadDeleted(repository)
  await loadRecords(context, repository)
  loadSpentBudgets(context, repository)
}

/** The backups that no copy has delivered count as incomplete from now on. */
export const endFetch = async (repository: Repository): Promise<void> => {
  const { volumes } = repository
  await rm(pathIn(repository, FETCHING_FILE), { force: true })
  volumes.incomplete = volumes.unfetched
  volumes.unfetched = new Set()
  volumes.isFetching = false
}

/**
 * Creates a cluster's repository. Its keys are stored in the database, so that a recovered coordinator can
 * keep using the repository. The repository's name includes the key file's hash, so that a coordinator
 * without those keys can't mix a second repository into the existing copies.
 */
export const createRepository = async (
  job: Watched & { readonly context: Deps },
  uid: string,
): Promise<void> => {
  const { context } = job
  const folder = join(context.dataDir.volumes, `${uid}.new`)
  await rm(folder, { recursive: true, force: true })
  await runOwnRestic(job, { uid, folder }, { args: ['init'] })
  const [keyName = ''] = await readdir(join(folder, 'keys'))
  const config = await readFile(join(folder, 'config'), 'base64')
  const key = await readFile(join(folder, 'keys', keyName), 'base64')
  await rm(folder, { recursive: true })
  const name = `${uid}-${keyName.slice(0, 8)}`
  await writeOwnFiles({ folder: join(context.dataDir.volumes, name), config, key })
  const now = context.now()
  await updateRepository(context, uid, () => ({
    name,
    config,
    key,
    holders: [],
    prunedAt: now,
    createdAt: now,
  }))
}
