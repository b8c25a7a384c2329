import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { shellLine } from '@drover/protocol'
import { cgroupPids, createJoinableCgroup, killCgroup } from '../cgroups.ts'
import { runCommand } from '../command.ts'
import { consoleTail, type Machine, spawnWithConsole } from '../machine.ts'
import type { LabHostState } from '../lab-state.ts'
import { runInNamespace, stripPrefixLength } from '../network.ts'
import { labHostFolder, netnsFile } from '../paths.ts'
import { until } from '../until.ts'
import { cgroupExecPrefix } from '../vantage.ts'
import type { GuestSpec } from './image.ts'
import { qemuCommand } from './qemu.ts'

const BOOT_TIMEOUT_MS = 900_000
const READ_BOOT_ID = ['cat', '/proc/sys/kernel/random/boot_id']

// All commands share one connection, because a key exchange takes seconds under emulation.
const SSH_OPTIONS = [
  'BatchMode=yes',
  'LogLevel=ERROR',
  'StrictHostKeyChecking=no',
  'UserKnownHostsFile=/dev/null',
  'KexAlgorithms=curve25519-sha256',
  'ConnectTimeout=60',
  'ServerAliveInterval=15',
  'ServerAliveCountMax=20',
  'ControlMaster=auto',
  'ControlPersist=yes',
].flatMap((option) => ['-o', option])

/** Creates a tap device for each NIC. They stay on their bridges while the guest is off. */
const plugIn = (lab: string, { name, nics }: LabHostState): Promise<void> =>
  runInNamespace(
    lab,
    'router',
    nics.flatMap(({ port, bridge }) => [
      `ip link show ${port} >/dev/null 2>&1 || ip tuntap add ${port} mode tap`,
      `ip link set ${port} master ${bridge}`,
      `ip link set ${port} ${existsSync(join(labHostFolder(lab, name), `cable-out-${bridge}`)) ? 'down' : 'up'}`,
    ]),
  )

/** Controls a QEMU guest. Commands reach it over SSH, from the lab's router to its first NIC. */
export function createGuestMachine(lab: string, state: LabHostState, guest: GuestSpec): Machine {
  const { name } = state
  const folder = labHostFolder(lab, name)
  const inRouter = (group: string): string[] => [
    ...cgroupExecPrefix(createJoinableCgroup(lab, group)),
    'nsenter',
    `--net=${netnsFile(lab, 'router')}`,
    '--',
  ]
  const leader = (): number | undefined => cgroupPids(lab, name)[0]
  const enter: Machine['enter'] = (argv) => [
    ...inRouter(`${name}.exec`),
    'ssh',
    '-F',
    'none',
    ...SSH_OPTIONS,
    '-i',
    join(folder, 'key'),
    '-S',
    join(folder, 'ssh'),
    `root@${stripPrefixLength(state.nics[0]?.address ?? '')}`,
    '--',
    shellLine(argv),
  ]
  const waitForBoot = async (startedAt: number, previousBootId?: string): Promise<number> => {
    const saw = (): Promise<string> => Promise.resolve(consoleTail(lab, name))
    const poll = async (): Promise<true | null> => {
      if (leader() === undefined) throw new Error(`QEMU of host ${name} ended:\n${await saw()}`)
      const { code, stdout } = await runCommand(enter(READ_BOOT_ID))
      return code === 0 && stdout !== previousBootId ? true : null
    }
    await until(`the boot of ${name}`, poll, { limitMs: BOOT_TIMEOUT_MS, everyMs: 1000, saw })
    return Math.round(performance.now() - startedAt)
  }
  const powerCut = async (): Promise<void> => {
    for (const group of [name, `${name}.exec`]) await killCgroup(lab, group)
  }
  return {
    leader,
    enter,
    powerCut,
    boot: async () => {
      if (leader() !== undefined) throw new Error(`host ${name} is on`)
      const startedAt = performance.now()
      await plugIn(lab, state)
      const hasEnded = spawnWithConsole(lab, name, [...inRouter(name), ...qemuCommand(folder, state, guest)])
      await until(`QEMU of ${name}`, () => (leader() !== undefined || hasEnded() ? true : null))
      return waitForBoot(startedAt)
    },
    reboot: async () => {
      const startedAt = performance.now()
      const { stdout } = await runCommand(enter(READ_BOOT_ID))
      await runCommand(enter(['systemctl', 'reboot']))
      await killCgroup(lab, `${name}.exec`)
      return waitForBoot(startedAt, stdout)
    },
    shutdown: async () => {
      await runCommand(enter(['systemctl', 'poweroff']))
      await until(`${name} to power off`, () => (leader() === undefined ? true : null), {
        limitMs: BOOT_TIMEOUT_MS,
      })
      await powerCut()
    },
  }
}
