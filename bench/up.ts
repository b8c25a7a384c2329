import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type K3sBinary, prepareK3sBinary } from '../test/lab/drover/k3s-binary.ts'
import { createLaptop, type Laptop } from '../test/lab/drover/laptop.ts'
import { ensureSharedReleaseBuild } from '../test/lab/drover/release.ts'
import { openLab } from '../test/lab/lab.ts'
import { k3sLabelOf, measureOnLabHosts, rowsWithoutLab } from './on-site.ts'
import type { BenchRow } from './row.ts'

const TITLE = 'drover up on three bare hosts'
const HOSTS = ['one', 'two', 'three']
const MAX_EXTRA_S = 20
const MAX_SILENCE_S = 5

type UpTiming = {
  readonly seconds: number
  readonly untilApprovalS: number
  readonly silenceS: number
  readonly spec: string
}

/** Runs `drover up` into a pipe, and times its lines as they arrive. */
const timeUp = async (laptop: Laptop, hosts: string): Promise<UpTiming> => {
  const stamp = `while IFS= read -r line; do printf '%s %s\\n' "$(date +%s.%N)" "$line"; done`
  const output = await laptop.must(
    `{ echo start; drover up ${hosts} ${laptop.k3sOptions} -y 2>&1 && echo end; } | ${stamp}`,
  )
  const lines = output.trim().split('\n')
  if (lines.at(-1)?.endsWith(' end') !== true) throw new Error(`drover up failed:\n${output}`)
  const times = lines.map((line) => Number.parseFloat(line) - Number.parseFloat(output))
  return {
    seconds: times.at(-1) ?? 0,
    untilApprovalS: times[lines.findIndex((line) => line.includes('Approved.'))] ?? 0,
    silenceS: Math.max(...times.map((time, at) => time - (times[at - 1] ?? 0))),
    spec: await laptop.must('cat home.yaml'),
  }
}

const onBareHosts = async (work: string, k3s: K3sBinary): Promise<UpTiming> => {
  const release = await ensureSharedReleaseBuild(join(work, 'out'))
  const lab = await openLab({
    name: `bench-up-${String(process.pid)}`,
    hosts: HOSTS.map((name) => ({ name, node: !k3s.isReal, k3sReal: k3s.isReal })),
  })
  try {
    const laptop = createLaptop(lab, { home: join(work, 'home'), k3s, release })
    await Promise.all(lab.hosts().map((host) => laptop.trust(host)))
    const hosts = lab.hosts().map(({ address }) => `root@${address}`)
    return await timeUp(laptop, hosts.join(' '))
  } finally {
    await lab.close()
  }
}

/**
 * Measures `drover up` from a machine without a profile, and then `drover apply` of the spec that it wrote,
 * on three other hosts that are already enrolled.
 */
export const measureUp = async (): Promise<readonly BenchRow[]> => {
  const skipped = rowsWithoutLab(TITLE)
  if (skipped !== null) return skipped
  const work = mkdtempSync(join(tmpdir(), 'drover-bench-up-'))
  const up = await prepareK3sBinary(work)
    .then((k3s) => onBareHosts(work, k3s))
    .finally(() => rmSync(work, { recursive: true, force: true }))
  return measureOnLabHosts(TITLE, { name: 'bench-apply', hosts: HOSTS }, async (site) => {
    await Promise.all(site.lab.hosts().map((host) => site.join(host)))
    await Promise.all(HOSTS.map(site.inventory))
    const startedAt = performance.now()
    await site.must(['apply', '-f', site.spec('home', up.spec), '--yes', '--wait'], { timeoutMs: 900_000 })
    const apply = (performance.now() - startedAt) / 1000
    const row = (name: string, seconds: number, limit?: number): BenchRow => ({
      name,
      value: `${seconds.toFixed(1)} s`,
      ...(limit === undefined ? {} : { limit: `${limit.toFixed(1)} s` }),
      k3s: k3sLabelOf(site),
    })
    return [
      row(TITLE, up.seconds, apply + MAX_EXTRA_S),
      row('of that, until the run starts', up.untilApprovalS),
      row('drover apply of the same spec, on enrolled hosts', apply),
      row('longest silence of drover up', up.silenceS, MAX_SILENCE_S),
    ]
  })
}
