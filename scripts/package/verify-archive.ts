import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ARCHES, nativeArch, type Arch } from './arches.ts'
import { elfMachine } from './elf.ts'

/**
 * Returns the command prefix for running another architecture's binaries with qemu and Debian's cross
 * libraries. It is empty for the native architecture, and undefined if qemu or the libraries are missing.
 */
export const emulatorCommandFor = (arch: Arch): readonly string[] | undefined => {
  if (arch === nativeArch()) return []
  const { gnu } = ARCHES[arch]
  const [cpu = ''] = gnu.split('-')
  const qemu = `/usr/bin/qemu-${cpu}-static`
  return existsSync(qemu) && existsSync(`/usr/${gnu}/lib`) ? [qemu, '-L', `/usr/${gnu}`] : undefined
}

/**
 * Unpacks an agent archive like the installer does, starts its programs, and returns a line that describes
 * what was verified. Throws if the bundled Node is for another architecture or doesn't start. Under
 * emulation, this says nothing about real hardware.
 */
export const verifyAgentArchive = (archive: string, arch: Arch): string => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-prove-'))
  try {
    const unpacked = spawnSync('tar', ['-xf', archive, '-C', folder], { encoding: 'utf8' })
    if (unpacked.status !== 0) throw new Error(`${archive}: tar cannot unpack it: ${unpacked.stderr}`)
    const node = join(folder, 'node')
    const machine = elfMachine(readFileSync(node))
    if (machine !== ARCHES[arch].elf)
      throw new Error(`${archive}: node is an ELF file for machine ${String(machine)}`)
    const runner = emulatorCommandFor(arch)
    if (runner === undefined)
      return `${arch}: an ELF file of the right machine; not started (qemu-user-static or its cross libraries are not here)`
    const start = (...argv: readonly string[]): string => {
      const [command = node, ...args] = [...runner, node, ...argv]
      const { status, stdout, stderr } = spawnSync(command, args, { encoding: 'utf8' })
      if (status !== 0)
        throw new Error(`${archive}: node ${argv.join(' ')} ended with ${String(status)}: ${stderr}`)
      return stdout.trim()
    }
    for (const program of ['agent.cjs', 'children.cjs']) start(join(folder, program), '--version')
    const output = start('-p', 'process.version + " " + process.arch')
    return `${arch}: an ELF file of the right machine; ${output} started${runner.length > 0 ? ' under qemu-user (emulated, not real hardware)' : ''}`
  } finally {
    rmSync(folder, { recursive: true })
  }
}
