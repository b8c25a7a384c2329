import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { pathWithSlowLaneTools } from '../../../scripts/test/slow-lane-tools.ts'

const PROGRAMS = [
  'etcd',
  'kube-apiserver',
  'kube-controller-manager',
  'kube-scheduler',
  'kubectl',
  'helm',
] as const

export type KubernetesProgram = (typeof PROGRAMS)[number]

/** Prefers the programs beside the API server, whose versions suit it. */
const find = (program: KubernetesProgram): string | undefined => {
  const folders = pathWithSlowLaneTools().split(':')
  const beside = folders.filter((folder) => existsSync(join(folder, 'kube-apiserver')))
  return [...beside, ...folders].map((folder) => join(folder, program)).find((path) => existsSync(path))
}

export const pathOfProgram = (program: KubernetesProgram): string => {
  const path = find(program)
  if (path === undefined) throw new Error(`${program} isn't installed; scripts/set-up.ts installs it`)
  return path
}

/** Returns true if the programs are installed, and otherwise prints why `tests` are skipped. */
export const hasKubernetes = (tests: string): boolean => {
  const missing = PROGRAMS.filter((program) => find(program) === undefined)
  if (missing.length > 0)
    process.stdout.write(`${tests}: skipped, because these programs are missing: ${missing.join(', ')}\n`)
  return missing.length === 0
}
