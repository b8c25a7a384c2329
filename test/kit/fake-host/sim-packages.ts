import { writeFileSync } from 'node:fs'
import { ensureSimUnit, type FakeHostState } from './host-state.ts'

export const PACKAGES_UNIT = 'drover-packages'

/** The files that the Longhorn prerequisite packages install. */
const INSTALLED = ['/usr/sbin/iscsid', '/usr/sbin/mount.nfs', '/etc/systemd/system/iscsid.service']

/** Simulates a package manager that succeeds at once and has no updates. The lab tests real ones. */
export const runSimPackageManager = (root: string, state: FakeHostState, args: readonly string[]): void => {
  if (args.includes('open-iscsi')) for (const path of INSTALLED) writeFileSync(`${root}${path}`, '')
  Object.assign(ensureSimUnit(state, PACKAGES_UNIT), { active: 'active', exited: true })
}
