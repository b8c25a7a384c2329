import { once } from 'node:events'
import { createInterface } from 'node:readline'
import type { Host } from '../test/lab/host.ts'

export type Phase = { readonly name: string; readonly seconds: number }

/** Divides the time of a procedure into consecutive phases. */
export type Profile = {
  readonly phases: readonly Phase[]
  readonly endPhase: (name: string) => void
  /**
   * Runs a script, and prints each line of its output with the time since the start. A line that starts with
   * a key of `phaseEnds` ends the phase of that name.
   */
  readonly run: (host: Host, script: string, phaseEnds?: Readonly<Record<string, string>>) => Promise<void>
}

export const startProfile = (label: string): Profile => {
  const phases: Phase[] = []
  const startedAt = performance.now()
  const elapsed = (): number => (performance.now() - startedAt) / 1000
  const log = (line: string): void =>
    void process.stdout.write(`${label} ${elapsed().toFixed(1).padStart(6)} s  ${line}\n`)
  let phaseStart = 0
  const endPhase = (name: string): void => {
    const now = elapsed()
    phases.push({ name, seconds: now - phaseStart })
    phaseStart = now
    log(`── done: ${name}`)
  }
  const run: Profile['run'] = async (host, script, phaseEnds = {}) => {
    const child = host.spawn(['sh', '-euc', `exec 2>&1\n${script}`], { stdio: ['ignore', 'pipe', 'inherit'] })
    if (child.stdout !== null)
      createInterface(child.stdout).on('line', (line) => {
        if (line !== '') log(line)
        for (const [start, name] of Object.entries(phaseEnds)) if (line.startsWith(start)) endPhase(name)
      })
    await once(child, 'close')
    if (child.exitCode !== 0) throw new Error(`on ${host.name}, ${script}: exit ${String(child.exitCode)}`)
  }
  return { phases, endPhase, run }
}
