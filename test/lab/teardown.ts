import { existsSync, readdirSync, rmdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { run } from './command.ts'
import { groupFolders, groupMembers, killGroup, removeGroups } from './control-group.ts'
import { withFileLock } from './file-lock.ts'
import { isAlive, labNames, readLabState } from './lab-state.ts'
import { returnSysctls } from './machine-sysctls.ts'
import { labFolder, labsFolder, labsLock, mountsUnder } from './paths.ts'

/**
 * A lab's resources that still exist on this machine: PIDs, mount points (including network namespaces),
 * cgroups and directories.
 */
export interface Leftovers {
  readonly processes: number[]
  readonly mounts: string[]
  readonly groups: string[]
  readonly folders: string[]
}

/** Finds all of a lab's resources on this machine. */
export function leftoversOf(lab: string): Leftovers {
  const folder = labFolder(lab)
  return {
    processes: groupMembers(lab),
    mounts: mountsUnder(folder),
    groups: groupFolders(lab),
    folders: existsSync(folder) ? [folder] : [],
  }
}

/** Stops and removes a lab in any state. Returns anything that couldn't be removed. */
export function tearDown(lab: string): Promise<Leftovers> {
  return withFileLock(labsLock(), () => tearDownLocked(lab))
}

/** Like `tearDownLab`, for a caller that already holds the labs lock. */
export async function tearDownLocked(lab: string): Promise<Leftovers> {
  await killGroup(lab)
  await unmountAll(labFolder(lab))
  await removeGroups(lab)
  removeLabFolder(lab)
  if (labNames().length === 0 && existsSync(labsFolder())) {
    returnSysctls()
    if (readdirSync(labsFolder()).length === 0) rmdirSync(labsFolder())
  }
  return leftoversOf(lab)
}

/** Removes labs whose owner died without closing them. The caller must hold the labs lock. */
export async function sweepAbandoned(): Promise<void> {
  for (const lab of labNames()) {
    const owner = readLabState(lab)?.owner
    if (owner !== undefined && owner !== null && !isAlive(owner)) await tearDownLocked(lab)
  }
}

// Deletes nothing while mounts remain, because they lead to files that aren't ours. A directory without
// lab.json isn't treated as a lab, so that file is removed last.
function removeLabFolder(lab: string): void {
  const folder = labFolder(lab)
  if (!existsSync(folder) || mountsUnder(folder).length > 0) return
  if (readLabState(lab) !== undefined) {
    for (const part of ['hosts', 'net', 'lab.json'])
      rmSync(join(folder, part), { recursive: true, force: true })
  }
  if (readdirSync(folder).length === 0) rmdirSync(folder)
}

/** Unmounts everything under a directory, in reverse mount order. */
export async function unmountAll(folder: string): Promise<void> {
  for (const point of mountsUnder(folder)) {
    const gone = await run(['umount', point])
    if (gone.code !== 0) await run(['umount', '--lazy', point])
  }
}
