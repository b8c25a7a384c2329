import type { PlanResponse } from '@drover/protocol'
import { fleetFolderOf, readKnownHosts, rememberHosts } from '../direct/known-fleet.ts'
import type { Io } from '../io.ts'
import { currentProfile } from './login.ts'

/** A reinstalled machine's ssh login was saved under the name with which it enrolled. */
export const rememberNewNames = (io: Io, { findings }: PlanResponse): void => {
  const renamings = findings.flatMap(({ said }) => (said.code === 'finding.takes-name' ? [said.args] : []))
  const profile = renamings.length === 0 ? null : currentProfile(io)
  if (profile === null) return
  const fleet = fleetFolderOf(profile)
  const known = readKnownHosts(fleet)
  const renamed = renamings.flatMap(({ successor, host }) =>
    known.filter(({ name }) => name === successor).map((one) => ({ ...one, name: String(host) })),
  )
  rememberHosts(
    fleet,
    renamed,
    known.map(({ name }) => name),
  )
}
