import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Reporter, TestModule } from 'vitest/node'

const FOLDER = 'node_modules/.cache/test-cpu'
const PRINTED_FILES = 10

/** Prints the files that `record-cpu.ts` found to cost most, and writes all of them to a file. */
export class CpuReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    if (modules.length < PRINTED_FILES) return
    const files = modules
      .map((one) => ({ name: one.relativeModuleId, ms: (one.meta() as { cpuMs?: number }).cpuMs ?? 0 }))
      .toSorted((a, b) => b.ms - a.ms)
    const lines = files.map(({ name, ms }) => `${(ms / 1000).toFixed(1).padStart(7)} s  ${name}`)
    const path = join(FOLDER, `${modules[0]?.project.name ?? ''}.txt`)
    mkdirSync(FOLDER, { recursive: true })
    writeFileSync(path, `${lines.join('\n')}\n`)
    const seconds = (files.reduce((sum, { ms }) => sum + ms, 0) / 1000).toFixed(0)
    console.log(
      [`CPU time: ${seconds} s. ${path} lists all files:`, ...lines.slice(0, PRINTED_FILES)].join('\n'),
    )
  }
}
