// An interrupted restore and a volume's shadow copy each leave a folder beside the volumes, in which the next one
// continues. A link in the Drover agent's own folder says where each one is, and when it was last used.
import { DAY_MS, DROVER_LAYOUT, textDigest, type Time } from '@drover/protocol'
import type { HostReader, HostWriter } from './host.ts'
import { type AbsolutePath, absolutePath, joinPath, parentFolderOf } from './path.ts'

type Host = Pick<HostWriter, 'files'>

const LINKS_FOLDER = absolutePath(`${DROVER_LAYOUT.state}/restores`)
/** Far longer than an attempt may last. */
const RETAINED_MS = 3 * DAY_MS

const linkOf = (staging: string): AbsolutePath => joinPath(LINKS_FOLDER, textDigest(staging))

export const openStaging = async ({ files }: Host, staging: AbsolutePath): Promise<void> => {
  await files.symlink(staging, linkOf(staging))
  await files.makeFolder(staging, 0o700)
}

/** The link is removed last, so this is also true after an interrupted removal. */
export const hasStaging = async (
  { files }: Pick<HostReader, 'files'>,
  staging: AbsolutePath,
): Promise<boolean> => (await files.readLink(linkOf(staging))) !== null || files.has(staging)

/** The folder is renamed first, so that an attempt which starts meanwhile doesn't write into it. */
export const removeStaging = async ({ files }: Host, staging: AbsolutePath): Promise<void> => {
  const discarded = joinPath(parentFolderOf(staging), `.discarded-${textDigest(staging)}`)
  await files.removeTree(discarded)
  if (await files.has(staging)) await files.rename(staging, discarded)
  await files.removeTree(discarded)
  if (!(await files.has(staging))) await files.remove(linkOf(staging))
}

export const removeAbandonedStaging = async (host: Host, now: Time): Promise<void> => {
  for (const name of (await host.files.list(LINKS_FOLDER)) ?? []) {
    const link = joinPath(LINKS_FOLDER, name)
    const staging = await host.files.readLink(link)
    const usedAt = (await host.files.stat(link))?.modifiedMs ?? now
    if (staging !== null && now - usedAt > RETAINED_MS) await removeStaging(host, absolutePath(staging))
  }
}
