import { fetchNewestReleases } from '../../releases/newest-releases.ts'
import { versionsView } from '../../views/versions.ts'
import type { Handlers } from '../types.ts'

/** Lists the k3s and Drover versions that hosts run, and whether a newer k3s release exists. */
export const versionHandlers: Handlers<'version'> = {
  'version.list': async (context) =>
    versionsView(context.state, { own: context.version, newest: await fetchNewestReleases(context) }),
}
