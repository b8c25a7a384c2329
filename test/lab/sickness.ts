// Makes a container host sick through its own cgroups. It needs a machine with cgroup v1.
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { cgroupPath, walkFolders } from './cgroups.ts'
import type { Host } from './host.ts'
import type { Lab } from './lab.ts'
import { labHostFolder } from './paths.ts'

export const CAN_SICKEN_HOSTS = ['memory', 'blkio', 'freezer'].every((name) =>
  existsSync(`/sys/fs/cgroup/${name}`),
)

const cgroupOf = (lab: Lab, host: Host, controller: string): string =>
  cgroupPath(`/sys/fs/cgroup/${controller}`, lab.name, host.name)

const meminfoUnitOf = (mb: number): string => `[Unit]
DefaultDependencies=no
Before=sysinit.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/sh -c 'sed -E "s/^(Mem[A-Za-z]+:).*/\\\\1 ${String(mb * 1024)} kB/" /proc/meminfo >/run/meminfo && mount --bind /run/meminfo /proc/meminfo'
[Install]
WantedBy=sysinit.target
`

/**
 * Limits a host's memory, also after a boot. Programs that start afterwards see the limit as the machine's
 * memory, as under LXCFS, but only the cgroup shows how much is in use.
 */
export const limitMemory = async (lab: Lab, host: Host, mb: number): Promise<void> => {
  // keep-host.sh copies the host folder's file into each boot's new cgroup.
  for (const folder of [cgroupOf(lab, host, 'memory'), labHostFolder(lab.name, host.name)])
    writeFileSync(join(folder, 'memory.limit_in_bytes'), `${String(mb)}M`)
  await host.writeFile('/etc/systemd/system/lab-meminfo.service', meminfoUnitOf(mb))
  await host.must('systemctl enable --now lab-meminfo')
}

/** Limits the writes per second of a host's programs, on every disk. 0 lifts the limit. */
export const throttleDisk = (lab: Lab, host: Host, writesPerSecond: number): void => {
  for (const disk of readdirSync('/sys/block').filter((name) => existsSync(`/sys/block/${name}/device`))) {
    const rule = `${readFileSync(`/sys/block/${disk}/dev`, 'utf8').trim()} ${String(writesPerSecond)}`
    // A limit of cgroup v1 doesn't apply to child groups.
    for (const folder of walkFolders(cgroupOf(lab, host, 'blkio')))
      writeFileSync(join(folder, 'blkio.throttle.write_iops_device'), rule)
  }
}

/**
 * Stops all of a host's processes, while its kernel goes on answering. They can't be killed until they are
 * thawed.
 */
export const setFrozen = (lab: Lab, host: Host, isFrozen: boolean): void =>
  writeFileSync(join(cgroupOf(lab, host, 'freezer'), 'freezer.state'), isFrozen ? 'FROZEN' : 'THAWED')

const leakProgram = (mbPerSecond: number): string =>
  `BEGIN { s = "x"; while (length(s) < 1e6) s = s s; for (;;) { for (i = 0; i < ${String(mbPerSecond)}; i++) kept[n++] = s n; system("sleep 1") } }`

/** The pod `leak`, which has no limit and takes more memory each second. */
export const leakingPodOn = ({ name }: Host, mbPerSecond = 12): string =>
  JSON.stringify({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'leak' },
    spec: {
      nodeName: name,
      terminationGracePeriodSeconds: 1,
      containers: [
        {
          name: 'leak',
          image: 'docker.io/library/busybox:lab',
          imagePullPolicy: 'Never',
          command: ['awk', leakProgram(mbPerSecond)],
        },
      ],
    },
  })
