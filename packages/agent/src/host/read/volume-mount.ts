import { DroverError } from '@drover/protocol'
import type { HostReader } from '../host.ts'
import { type AbsolutePath, absolutePath } from '../path.ts'

export type MountFinder = (points: readonly string[]) => string | undefined

/** Returns the mount that `find` chooses. Throws unless it exists and responds. */
export const resolveMount = async (host: HostReader, find: MountFinder): Promise<AbsolutePath> => {
  const path = find(await host.kernel.mounts())
  if (path === undefined)
    throw new DroverError('volume.workload', "its pod has ended, or doesn't have a CSI or NFS volume mounted")
  const { code, timedOut, stderr } = await host.tools.read('stat', ['-f', path])
  if (code !== 0)
    throw new DroverError(
      'volume.failed',
      `its mount ${timedOut ? "doesn't respond" : `fails (${stderr.trim()})`}: check its storage`,
    )
  return absolutePath(path)
}
