import type { LoopbackResponse, RunResult } from '@drover/agent'
import { type ServerStartMode, startModeOf } from '../etcd-model/start-mode.ts'

export const K3S_UNITS = ['k3s', 'k3s-agent'] as const
export type K3sUnit = (typeof K3S_UNITS)[number]

export const isK3sUnit = (name: string): name is K3sUnit => K3S_UNITS.includes(name as K3sUnit)

/** Models the kubelet's /healthz, which responds while a k3s unit is active. */
export const kubeletHealth = (
  units: readonly (readonly [name: string, unit: { readonly active: string }])[],
): LoopbackResponse | null =>
  units.some(([name, { active }]) => isK3sUnit(name) && active === 'active')
    ? { status: 200, body: 'ok' }
    : null

export const toRunResult = (code: number, stdout: string, stderr = ''): RunResult => ({
  code,
  stdout,
  stderr,
  timedOut: false,
})

/** Formats a line of k3s's log. */
export const k3sLogLine = (level: string, text: string): string =>
  `time="t" level=${level} msg=${JSON.stringify(text)}`

/** Returns the version of a fake k3s binary, which is a text that starts with `k3s VERSION`. */
export const fakeBinaryVersion = (binary: string | null): string | undefined =>
  /^k3s (v\S+)/.exec(binary ?? '')?.[1]

/** Models `k3s --version`. */
export const runK3sVersion = (binary: string | null): RunResult => {
  const version = fakeBinaryVersion(binary)
  return version === undefined
    ? toRunResult(126, '', 'Exec format error')
    : toRunResult(0, `k3s version ${version} (0a1b2c3d)\ngo version go1.26\n`)
}

/**
 * Reads a value from a k3s config as Drover writes it, with one setting per line. Returns an empty string if
 * the key is missing.
 */
export const readK3sSetting = (text: string, key: string): string =>
  new RegExp(`^"?${key}"?: *"?([^"\\n]+)"?$`, 'm').exec(text)?.[1] ?? ''

/** Decides how a server starts, from its config and the etcd files on its disk. */
export const serverStartModeOf = (
  config: string,
  files: { readonly begun: boolean; readonly tombstone: boolean },
): ServerStartMode =>
  startModeOf({
    ...files,
    joins: readK3sSetting(config, 'server') !== '',
    inits: readK3sSetting(config, 'cluster-init') === 'true',
  })
