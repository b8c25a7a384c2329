import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { expect, it, onTestFinished } from 'vitest'
import { GAUGES } from '../../packages/coordinator/src/health/metrics/gauges.ts'
import { WebPageFixture, webPageClusterSpec } from '../kit/page/page-site.ts'
import { hasApt, unpackDebianPackage } from '../kit/unpack-package.ts'
import { freePort } from '../kit/free-port.ts'

const deployPathOf = (name: string): string => fileURLToPath(new URL(`../../deploy/${name}`, import.meta.url))
const RULES = deployPathOf('prometheus/rules.yaml')
const DASHBOARD = readFileSync(deployPathOf('grafana/drover.json'), 'utf8')
const { panels } = JSON.parse(DASHBOARD) as {
  panels: readonly { title: string; targets: readonly [{ expr: string }] }[]
}

const programOf = (name: string): string => `${unpackDebianPackage('prometheus')}/usr/bin/${name}`

/**
 * Starts Prometheus with Drover's alert rules, scraping the test coordinator as the guide describes. Returns
 * a query function.
 */
const startPrometheus = async (site: WebPageFixture) => {
  const { root } = site.coordinator
  const address = `127.0.0.1:${String(await freePort())}`
  const job = {
    job_name: 'drover',
    scheme: 'https',
    authorization: { credentials: await site.coordinator.token('viewer') },
    tls_config: { ca_file: site.coordinator.context.dataDir.tlsCertificate },
    static_configs: [{ targets: [new URL(site.url).host] }],
  }
  const global = { scrape_interval: '1s', evaluation_interval: '1s' }
  writeFileSync(
    `${root}/prometheus.yml`,
    JSON.stringify({ global, rule_files: [RULES], scrape_configs: [job] }),
  )
  const child = spawn(
    programOf('prometheus'),
    [
      `--config.file=${root}/prometheus.yml`,
      `--storage.tsdb.path=${root}/tsdb`,
      `--web.listen-address=${address}`,
    ],
    { stdio: 'ignore' },
  )
  onTestFinished(async () => {
    child.kill('SIGKILL')
    await once(child, 'exit')
  })
  return async (query: string): Promise<readonly { metric: Record<string, string> }[]> => {
    const answer = await fetch(`http://${address}/api/v1/query?query=${encodeURIComponent(query)}`)
    if (!answer.ok) throw new Error(await answer.text())
    return ((await answer.json()) as { data: { result: [] } }).data.result
  }
}

it('the dashboard and alert rules only reference metrics that exist', () => {
  const named = `${DASHBOARD}${readFileSync(RULES, 'utf8')}`.match(/drover_\w+/g) ?? []
  expect([named.length > 20, named.filter((name) => !Object.hasOwn(GAUGES, name))]).toEqual([true, []])
})

it.runIf(hasApt)(
  'Prometheus accepts the metrics and rules, answers the panel queries, and alerts on a dead server',
  async () => {
    const site = await WebPageFixture.open(Date.now())
    onTestFinished(() => site.close())
    await site.enrol(5)
    await (await site.plan(webPageClusterSpec('node-1', 'node-2', 'node-3'))).approve()
    await site.until()
    await site.request('POST /api/v1/clusters/home/snapshots')
    for (const seconds of [1, 1, 1]) await site.advanceSeconds(seconds)
    const lint = spawnSync(programOf('promtool'), ['check', 'metrics'], {
      input: (await site.request('GET /metrics')).text,
      encoding: 'utf8',
    })
    expect([lint.status, lint.stdout + lint.stderr]).toEqual([0, ''])
    const runQuery = await startPrometheus(site)
    const alerts = async (): Promise<unknown> =>
      (await runQuery('ALERTS')).map(({ metric }) => String(metric['alertname'])).toSorted()
    await expect.poll(() => runQuery('up == 1'), { timeout: 60_000 }).toHaveLength(1)
    // The fake hosts upload no backups, so the backup alert always fires.
    await expect.poll(alerts).toEqual(['DroverBackupOld'])
    const empty = new Map(panels.map(({ title, targets }) => [title, targets[0].expr]))
    const stillEmpty = async (): Promise<readonly string[]> => {
      for (const [title, query] of empty)
        if ((await runQuery(query.replaceAll('$cluster', 'home'))).length > 0) empty.delete(title)
      return [...empty.keys()]
    }
    await stillEmpty()
    await site.pullPlug('node-2')
    // The dead server also holds the only snapshot, so the restore point alert fires too.
    await expect
      .poll(alerts)
      .toEqual(['DroverBackupOld', 'DroverHostsAway', 'DroverRestorePointOld', 'DroverServerLost'])
    await (
      await site.plan(webPageClusterSpec('node-1', 'node-2', 'node-3').replace('80, 443', '80'))
    ).approve()
    for (let round = 0; round < 2; round += 1) await site.coordinator.plan()
    // These panels stay empty, because the fake hosts don't report their data.
    await expect
      .poll(stillEmpty)
      .toEqual(["etcd's share of its quota", 'Round trips between servers', 'Age of the last proved restore'])
  },
)
