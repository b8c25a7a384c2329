import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { pathWithSlowLaneTools } from './slow-lane-tools.ts'

const describeK3s = (): string => {
  const binary = process.env['K3S_BIN'] ?? ''
  if (binary === '') return 'the k3s stand-in'
  const { status, stdout } = spawnSync(binary, ['--version'], { encoding: 'utf8' })
  if (status === 0) return stdout.split('\n')[0] ?? ''
  console.error(`K3S_BIN=${binary} does not answer to --version`)
  return process.exit(1)
}

type Tests = 'unit' | 'integration' | 'slow' | 'guests'

/** Installs what the tests need, and adds the programs from conda-forge to this process's PATH. */
export const installTestTools = (tests: Tests): void => {
  const args = [join(import.meta.dirname, '../set-up.ts'), ...(tests === 'slow' ? [] : [`--${tests}`])]
  const { status } = spawnSync(process.execPath, args, { stdio: 'inherit' })
  if (status !== 0) process.exit(status ?? 1)
  if (tests === 'slow' || tests === 'guests') process.env['PATH'] = pathWithSlowLaneTools()
}

/** Installs what the tests need. Prints and returns the name of the k3s that they will use. */
export const setUpTests = (tests: Tests): string => {
  installTestTools(tests)
  const k3s = describeK3s()
  console.log(`Testing on ${k3s}. K3S_BIN selects a real k3s.`)
  return k3s
}
