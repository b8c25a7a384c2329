// The kubelet of a restored server starts the snapshot's pods as soon as its API answers, which is before a moved
// claim can get its present volume back. Until then, a file stands in for the claim's earlier folder: the kubelet
// mounts no file as such a volume, and would create a folder that is merely missing.
import { posix } from 'node:path'
import type { StepParams } from '@drover/protocol'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { absolutePath, type AbsolutePath, joinPath } from '../../host/path.ts'

const HIDDEN = '.drover-superseded'
const NOTICE = `A restore has moved this volume's folder into ${HIDDEN}, until its claim has its present volume again.\n`

const folderOf = (storage: string): AbsolutePath => absolutePath(posix.resolve('/', storage))

/** A volume's folder is named VOLUME_NAMESPACE_CLAIM. */
const claimPartOf = (name: string): string | undefined => /_.+/.exec(name)?.[0]

export const hideEarlierFolders = async (
  { files }: HostWriter,
  { storage, current }: NonNullable<StepParams<'k3s.restore'>['hides']>,
): Promise<void> => {
  const claims = new Set(current.flatMap((name) => claimPartOf(name) ?? []))
  for (const folder of storage.map(folderOf)) {
    const hidden = joinPath(folder, HIDDEN)
    for (const name of (await files.list(folder)) ?? []) {
      if (!claims.has(claimPartOf(name) ?? '') || current.includes(name)) continue
      if ((await files.stat(joinPath(folder, name)))?.kind !== 'folder') continue
      await files.makeFolder(hidden, 0o700)
      await files.rename(joinPath(folder, name), joinPath(hidden, name)).catch(ignoreMountPoint)
    }
    for (const name of (await files.list(hidden)) ?? [])
      if (!(await files.has(joinPath(folder, name)))) await files.write(joinPath(folder, name), NOTICE, 0o644)
  }
}

/** It can't be renamed, and that mustn't keep a cluster from being restored. */
const ignoreMountPoint = (error: unknown): void => {
  if ((error as NodeJS.ErrnoException).code !== 'EBUSY') throw error
}

export const hasHiddenFolders = async ({ files }: HostReader, storage: readonly string[]): Promise<boolean> =>
  (await Promise.all(storage.map((one) => files.has(joinPath(folderOf(one), HIDDEN))))).includes(true)

export const uncoverFolders = async ({ files }: HostWriter, storage: readonly string[]): Promise<void> => {
  for (const folder of storage.map(folderOf)) {
    const hidden = joinPath(folder, HIDDEN)
    const names = await files.list(hidden)
    if (names === null) continue
    for (const name of names) {
      const path = joinPath(folder, name)
      if ((await files.stat(path))?.kind === 'file') await files.remove(path)
      await files.rename(joinPath(hidden, name), path)
    }
    await files.removeEmpty(hidden)
  }
}
