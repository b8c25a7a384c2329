// k3s reads `etcd-disable-snapshots` only at its start, so after a release a timer stands in for its schedule.
import { k3sUnitOf } from '@drover/protocol'
import type { DesiredFile } from '../../core/k3s/install/config-files.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import { readDatastoresOnDisk } from '../../host/read/datastore.ts'
import { k3sPrograms } from '../../host/read/k3s-markers.ts'

const NAME = 'k3s-etcd-snapshot'
const TIMER = `${NAME}.timer`
/** A reboot removes these files, and starts k3s with its own schedule. */
const TIMER_FILE = absolutePath(`/run/systemd/system/${TIMER}`)
const SERVICE_FILE = absolutePath(`/run/systemd/system/${NAME}.service`)

// The times and the retention are k3s's defaults. A k3s whose snapshots are off has no retention of its own.
const TIMER_TEXT = `[Unit]
Description=Snapshots of etcd, until k3s restarts and takes its own

[Timer]
OnCalendar=00/12:00
`

const serviceText = (binary: string, pid: number): string => `[Unit]
Description=Snapshot of etcd
ConditionPathExists=/proc/${String(pid)}

[Service]
Type=oneshot
ExecStart=${binary} etcd-snapshot save --name until-restart
ExecStart=${binary} etcd-snapshot prune --name until-restart --etcd-snapshot-retention 5
`

/** Returns the timer's units, or none unless an etcd server runs with k3s's snapshots turned off by `dropIn`. */
export const snapshotTimerFiles = async (
  host: HostReader,
  dropIn: string | null,
): Promise<readonly DesiredFile[]> => {
  if (!/^etcd-disable-snapshots: true$/m.test(dropIn ?? '') || !(await readDatastoresOnDisk(host)).etcd)
    return []
  const { pid } = await host.units.state(k3sUnitOf('server'))
  if (pid === undefined) return []
  return [
    { path: SERVICE_FILE, text: serviceText(k3sPrograms(host).binary, pid), mode: 0o644 },
    { path: TIMER_FILE, text: TIMER_TEXT, mode: 0o644 },
  ]
}

/** Starts the timer if its units were written. systemd must have read them. */
export const startSnapshotTimer = async (host: HostWriter): Promise<void> => {
  if (await host.files.has(TIMER_FILE)) await host.units.start(TIMER)
}

export const stopSnapshotTimer = async (host: HostWriter): Promise<void> => {
  if ((await host.units.state(TIMER)).active === 'active') await host.units.stop(TIMER)
}
