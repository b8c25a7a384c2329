import { existsSync, readdirSync, rmdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { runCommand } from './command.ts'
import { labCgroupPaths, cgroupPids, killCgroup, removeLabCgroups } from './cgroups.ts'
import { withFileLock } from './file-lock.ts'
import { isOwnerAlive, labNames, readLabState } from './lab-state.ts'
import { restoreMachineSysctls } from './machine-sysctls.ts'
import { labFolder, labsRootFolder, labsLockFile, mountsUnder } from './paths.ts'

/**
 * A lab's resources that still exist on this machine: PIDs, mount points (including network namespaces),
 * cgroups and directories.
 */
export interface LabLeftovers {
  readonly processes: number[]
  readonly mounts: string[]
  readonly groups: string[]
  readonly folders: string[]
}

/** Finds all of a lab's resources on this machine. */
export function findLabLeftovers(lab: string): LabLeftovers {
  const folder = labFolder(lab)
  return {
    processes: cgroupPids(lab),
    mounts: mountsUnder(folder),
    groups: labCgroupPaths(lab),
    folders: existsSync(folder) ? [folder] : [],
  }
}

/** Stops and removes a lab in any state. Returns anything that couldn't be removed. */
export function tearDownLab(lab: string): Promise<LabLeftovers> {
  return withFileLock(labsLockFile(), () => tearDownLabLocked(lab))
}

/** Like `tearDownLab`, for a caller that already holds the labs lock. */
export async function tearDownLabLocked(lab: string): Promise<LabLeftovers> {
  await killCgroup(lab)
  await unmountAll(labFolder(lab))
  await removeLabCgroups(lab)
  removeLabFolder(lab)
  if (labNames().length === 0 && existsSync(labsRootFolder())) {
    restoreMachineSysctls()
    if (readdirSync(labsRootFolder()).length === 0) rmdirSync(labsRootFolder())
  }
  return findLabLeftovers(lab)
}

/** Removes labs whose owner died without closing them. The caller must hold the labs lock. */
export async function removeAbandonedLabs(): Promise<void> {
  for (const lab of labNames()) {
    const owner = readLabState(lab)?.owner
    if (owner !== undefined && owner !== null && !isOwnerAlive(owner)) await tearDownLabLocked(lab)
  }
}

// Deletes a lab's directory, unless something is still mounted in it, because deleting through a mount would
// destroy files outside the lab. `lab.json` marks the directory as a lab, so it is removed last.
function removeLabFolder(lab: string): void {
  const folder = labFolder(lab)
  if (!existsSync(folder) || mountsUnder(folder).length > 0) return
  if (readLabState(lab) !== undefined) {
    for (const part of ['hosts', 'net', 'nsswitch.conf', 'lab.json'])
      rmSync(join(folder, part), { recursive: true, force: true })
  }
  if (readdirSync(folder).length === 0) rmdirSync(folder)
}

/** Unmounts everything under a directory, in reverse mount order. */
export async function unmountAll(folder: string): Promise<void> {
  for (const point of mountsUnder(folder)) {
    const gone = await runCommand(['umount', point])
    if (gone.code !== 0) await runCommand(['umount', '--lazy', point])
  }
}
