// A step may use a pod's mount of a CSI or NFS volume only while the pod has it, and while it responds.
import { randomUUID } from 'node:crypto'
import type { HostWriter } from '../../host/host.ts'
import type { AbsolutePath } from '../../host/path.ts'
import { type MountFinder, resolveMount } from '../../host/read/volume-mount.ts'
import { runAsUnit, stepUnitName } from '../../host/transient-units.ts'

/**
 * Kills the step, which may be stuck in a system call, and so frees the volume and the host's queue. The step
 * is then started again, and says what is wrong with the mount.
 */
const GUARD = `(while timeout -s KILL 30 stat -f "$1" >/dev/null; do sleep 5; done; systemctl kill -s KILL "$2") &
while grep -qF " $1 " /proc/self/mountinfo; do sleep 0.2; done; systemctl kill -s KILL "$2"`

/** Throws unless the mount that `find` chooses exists and responds. It is watched until the step ends. */
export const useMount = async (
  host: HostWriter,
  { id, attempt }: { readonly id: string; readonly attempt: number },
  find: MountFinder,
): Promise<AbsolutePath> => {
  const path = await resolveMount(host, find)
  const step = `${stepUnitName({ order: id, attempt })}.service`
  await runAsUnit(host.tools, {
    unit: `drover-mount-guard-${randomUUID()}`,
    options: ['--collect'],
    properties: [`BindsTo=${step}`, 'TimeoutStopSec=2'],
    command: ['/bin/sh', '-c', GUARD, 'sh', path, step],
  })
  return path
}
