import { newestReleases } from '../loop/newest-releases.ts'
import { showVersions } from '../show/versions.ts'
import type { Handlers } from './types.ts'

/** Lists the k3s and Drover versions that hosts run, and whether a newer k3s release exists. */
export const versions: Handlers<'version'> = {
  'version.list': async (context) =>
    showVersions(context.world, { own: context.version, newest: await newestReleases(context) }),
}
