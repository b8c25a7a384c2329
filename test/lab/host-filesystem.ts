import { chmodSync, existsSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { stdoutOrThrow, runCommand, runOrThrow } from './command.ts'
import { createGuestDisk } from './guest/disk.ts'
import { hostExtrasFor, type ExtraFile, type HostExtra, type LabHostRequirements } from './host-extras.ts'
import { writeHostState } from './lab-state.ts'
import { labHostFolder } from './paths.ts'
import { etcdBinaryOf } from './root-image.ts'
import { labRuntime } from './runtime.ts'

/** Inputs for building a lab host's filesystem. */
export interface HostFilesystemSpec {
  readonly lab: string
  readonly image: string
  readonly needs: LabHostRequirements
  /** Paths to remove from the image on this host, e.g. `/usr/bin/xz`. */
  readonly without: readonly string[]
  /** A host to clone. The clone gets its files, including its identity and all changes made on it. */
  readonly copyOf?: string
}

/**
 * Creates a host's directory and mounts its root as an overlay: the shared image with a per-host upper layer.
 * A guest's disk is then made from that root.
 */
export async function createHostFilesystem(plan: HostFilesystemSpec): Promise<void> {
  const { name, guest } = plan.needs.state
  const folder = labHostFolder(plan.lab, name)
  for (const part of ['upper', 'work', 'root', 'folders']) {
    mkdirSync(join(folder, part), { recursive: true, mode: 0o755 })
  }
  writeHostState(plan.lab, plan.needs.state)
  if (plan.copyOf !== undefined) await copyLayers(labHostFolder(plan.lab, plan.copyOf), folder)
  const layers = `lowerdir=${plan.image},upperdir=${join(folder, 'upper')},workdir=${join(folder, 'work')}`
  const mount = ['mount', '-t', 'overlay', `drover-lab-${name}`, join(folder, 'root'), '-o']
  // A container's power cut loses no writes, so syncing would only wait for the disk. `volatile` needs Linux 5.10.
  if ((await runCommand([...mount, `${layers},volatile`])).code !== 0) await runOrThrow([...mount, layers])
  for (const path of plan.without) rmSync(join(folder, 'root', path), { recursive: true, force: true })
  for (const extra of hostExtrasFor(plan.needs)) await addExtra(folder, extra, plan)
  if (guest !== undefined) await createGuestDisk(folder, plan.image, guest)
}

const COPY_ATTEMPTS = 5

/** Copies a host's layers. The host may be running, so the copy restarts if a file disappears midway. */
async function copyLayers(from: string, to: string): Promise<void> {
  for (const part of ['upper', 'folders']) {
    const copy = ['cp', '-a', `${join(from, part)}/.`, join(to, part)]
    for (let left = COPY_ATTEMPTS - 1; ; left -= 1) {
      const done = await runCommand(copy)
      if (left === 0 || !done.stderr.includes('No such file')) {
        stdoutOrThrow(copy, done)
        break
      }
      rmSync(join(to, part), { recursive: true })
      mkdirSync(join(to, part), { mode: 0o755 })
    }
  }
}

async function addExtra(
  folder: string,
  extra: HostExtra,
  { image, needs }: HostFilesystemSpec,
): Promise<void> {
  const root = join(folder, 'root')
  for (const bind of extra.binds ?? []) await bindInto(folder, bind, etcdBinaryOf(image))
  await copyInto(root, extra.copies ?? [])
  for (const file of extra.files?.(needs) ?? []) addFile(root, file)
  for (const [path, target] of Object.entries(extra.links ?? {}))
    symlinkSync(target, clearPath(join(root, path)))
  await runIn(root, extra.commands ?? [])
}

async function runIn(root: string, commands: NonNullable<HostExtra['commands']>): Promise<void> {
  const unmade = commands.filter(({ makes }) => !existsSync(join(root, makes)))
  for (const { argv } of unmade) await runOrThrow(['chroot', root, ...argv])
}

async function copyInto(root: string, copies: NonNullable<HostExtra['copies']>): Promise<void> {
  for (const { folderNamedBy, to } of copies) {
    const from = process.env[folderNamedBy] ?? ''
    if (from === '') continue
    mkdirSync(join(root, to), { recursive: true })
    await runOrThrow(['cp', '-r', `${from}/.`, join(root, to)])
  }
}

function addFile(root: string, { path, text, mode }: ExtraFile): void {
  writeFileSync(clearPath(join(root, path)), text)
  chmodSync(join(root, path), mode ?? 0o644)
}

// Creates the parent directory, removes any existing file at `path` and returns the path.
function clearPath(path: string): string {
  mkdirSync(dirname(path), { recursive: true })
  rmSync(path, { force: true })
  return path
}

async function bindInto(
  folder: string,
  bind: NonNullable<HostExtra['binds']>[number],
  etcd: string,
): Promise<void> {
  const at = join(folder, 'root', bind.at)
  if (bind.of === 'folder') {
    const own = join(folder, 'folders', bind.at.replaceAll('/', '_'))
    mkdirSync(own, { recursive: true, mode: 0o755 })
    mkdirSync(at, { recursive: true, mode: 0o755 })
    await runOrThrow(['mount', '--bind', own, at])
    return
  }
  mkdirSync(dirname(at), { recursive: true, mode: 0o755 })
  writeFileSync(at, '')
  await runOrThrow(['mount', '--bind', { ...(await labRuntime()), etcd }[bind.of], at])
  await runOrThrow(['mount', '-o', 'remount,bind,ro', at])
}
