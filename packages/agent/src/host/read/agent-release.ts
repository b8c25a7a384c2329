import { AGENT_LAYOUT } from '@drover/protocol/agent-update'
import type { HostReader } from '../host.ts'
import { absolutePath } from '../path.ts'

export const RELEASE_KEY_PATH = absolutePath(AGENT_LAYOUT.releaseKey)
export const CURRENT_RELEASE_LINK = absolutePath(AGENT_LAYOUT.current)

/** Returns the id of the installed release, or null if the join command didn't install this Drover agent. */
export const readCurrentRelease = async (host: HostReader): Promise<string | null> =>
  /(?:^|\/)releases\/(\w[\w.+-]{0,127})\/?$/.exec(
    (await host.files.readLink(CURRENT_RELEASE_LINK)) ?? '',
  )?.[1] ?? null

/** Returns the pinned release key, or null if there is none. A key file that other users can write is ignored. */
export const readReleaseKey = async (host: HostReader): Promise<string | null> => {
  const stat = await host.files.stat(RELEASE_KEY_PATH)
  if (stat?.kind !== 'file' || (stat.mode & 0o022) !== 0 || stat.bytes > 4096) return null
  return /^\s*(drvr1_[a-z2-7]{56})\s*$/m.exec((await host.files.text(RELEASE_KEY_PATH)) ?? '')?.[1] ?? null
}
