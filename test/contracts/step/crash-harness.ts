import { execFileSync, spawn } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { build } from 'esbuild'
import { afterAll, beforeAll } from 'vitest'
import { readK3sEventLog } from '../../kit/fake-host/fake-host.ts'
import { executeStepOnFakeHost, captureHostState } from './execute-order.ts'
import { createPreparedHostFactory } from './prepared-hosts.ts'
import { orderForCase, type StepTestCase } from './step-case.ts'

/**
 * Where to kill the child process. Crash points lie before and after each journal append (`append`) and each
 * change to the host (`change`), counted from 1. If both are omitted, it isn't killed.
 */
export type CrashPoints = { readonly append?: number; readonly change?: number }

/** Runs steps on fake hosts in a child process that is killed at chosen points. */
export type StepCrashHarness = {
  /** Creates a fake host that has the preconditions of this test case. */
  readonly fresh: (kind: StepTestCase) => Promise<string>
  /** Executes the step in a child process. Returns true if the child was killed before it finished. */
  readonly runUntilCrash: (root: string, kind: StepTestCase, crashPoints: CrashPoints) => Promise<boolean>
  /**
   * Kills the step at each crash point, resumes it and compares the result with an uninterrupted run. Returns
   * the number of crash points and the mismatches.
   */
  readonly crashAtEachPoint: (
    kind: StepTestCase,
    name: keyof CrashPoints,
    stride: number,
  ) => Promise<{ crashPoints: number; mismatches: readonly unknown[] }>
}

const dies = (snapshot: string, args: readonly string[]): Promise<boolean> =>
  new Promise((resolve, reject) => {
    const child = spawn(process.execPath, ['--snapshot-blob', snapshot, ...args], {
      stdio: ['ignore', 'ignore', 'inherit'],
    })
    child.on('error', reject)
    child.on('close', (code, signal) => {
      if (code === 0 || signal === 'SIGKILL') resolve(code !== 0)
      else reject(new Error(`the crash child failed with ${String(code ?? signal)}`))
    })
  })

const VOLATILE_FILES = /k3s-(?:started|installed)\.json$|meta\.json$/

/**
 * Identifies a repeated "certificates aside" event, which the comparison ignores. After a crash, a step can't
 * tell that k3s has already moved its certificates away, and doing so again is harmless.
 */
const isRepeat = (line: string, at: number, all: readonly string[]): boolean =>
  line === 'certificates aside' && all[at - 1] === line

/**
 * Serializes a host's files, processes, mounts and the fake k3s's event log, leaving out files that contain
 * timestamps or counters.
 */
const outcome = (root: string): string => {
  const files = Object.entries(captureHostState(root, true)).filter(([path]) => !VOLATILE_FILES.test(path))
  const ledger = readK3sEventLog(root).filter((line, at, all) => !isRepeat(line, at, all))
  return JSON.stringify([ledger, files.toSorted(([a], [b]) => (a < b ? -1 : 1))], null, 1)
}

/**
 * Builds a V8 startup snapshot of the child program before a file's tests, and cleans up after them. Hundreds
 * of children are started, and each would otherwise spend most of its time building the zod schemas. V8's
 * newest features, such as `toHex`, are missing during that build, so no module may use them while it loads.
 */
export const createStepCrashHarness = (): StepCrashHarness => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-crash-'))
  const program = join(folder, 'crash-child.cjs')
  const snapshot = join(folder, 'crash-child.blob')
  const fresh = createPreparedHostFactory()
  beforeAll(async () => {
    const entry = fileURLToPath(new URL('crash-child.ts', import.meta.url))
    await build({
      entryPoints: [entry],
      outfile: program,
      bundle: true,
      platform: 'node',
      format: 'cjs',
      supported: { 'dynamic-import': false }, // A startup snapshot supports `require` but not `import()`, so dynamic imports are disabled above.
      define: { 'import.meta.url': JSON.stringify(pathToFileURL(program).href) }, // `import.meta.url` is defined above because node-cron reads it.
      logLevel: 'error',
    })
    execFileSync(process.execPath, ['--snapshot-blob', snapshot, '--build-snapshot', program])
  })
  afterAll(() => rmSync(folder, { recursive: true }))
  const inChild: StepCrashHarness['runUntilCrash'] = (root, kind, { append = 0, change = 0 }) =>
    dies(snapshot, [root, kind, String(append), String(change)])
  return {
    fresh,
    runUntilCrash: inChild,
    crashAtEachPoint: async (kind, name, stride) => {
      const undisturbed = await fresh(kind)
      const end = await executeStepOnFakeHost({ root: undisturbed, order: orderForCase(kind) })
      const wanted = { end: end.type, outcome: outcome(undisturbed) }
      const mismatches: unknown[] = []
      for (let crashPoint = 1; ; crashPoint += stride) {
        const root = await fresh(kind)
        if (!(await inChild(root, kind, { [name]: crashPoint })))
          return { crashPoints: crashPoint - 1, mismatches }
        const again = await executeStepOnFakeHost({ root, order: orderForCase(kind) })
        const got = { end: again.type, outcome: outcome(root) }
        if (got.end !== wanted.end || got.outcome !== wanted.outcome)
          mismatches.push({ place: crashPoint, again, got: got.outcome, wanted: wanted.outcome })
      }
    },
  }
}
