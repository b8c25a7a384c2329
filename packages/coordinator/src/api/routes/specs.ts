import { findUpgradeChoices } from '../../hosts/releases/newest-releases.ts'
import type { Handlers } from '../types.ts'
import { requireCluster } from './helpers/lookups.ts'

/** A check leaves an alias such as `stable` unresolved, so that it never waits for the release channels. */
const UNRESOLVED_REASON = "isn't looked up"

/** Handlers that help to edit a spec. They store nothing. */
export const specHandlers: Handlers<'spec'> = {
  'spec.check': async ({ specThread }, { body: { spec, files } }) => {
    const first = await specThread.parse(spec, null, files)
    const word = first.spec === null ? first.asked?.word : undefined
    const { faults } =
      word === undefined
        ? first
        : await specThread.parse(spec, { word, version: null, reason: UNRESOLVED_REASON }, files)
    return { faults: faults.filter(({ reason }) => reason !== UNRESOLVED_REASON) }
  },

  'spec.upgrades': (context, { params }) =>
    findUpgradeChoices(context, requireCluster(context, params.name).spec.k3s),
}
