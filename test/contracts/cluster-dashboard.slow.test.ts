import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import {
  grafanaDashboardOf,
  prometheusRulesOf,
} from '../../packages/coordinator/src/core/planner/addons/grafana-dashboard.ts'
import { hasApt, unpackDebianPackage } from '../kit/unpack-package.ts'

/** A series with one sample per minute that is healthy for two hours and then changes to `after`. */
const stepSeries = (series: string, before: number, after = before): object => ({
  series,
  values: `${String(before)}x120 ${String(after)}x1500`,
})
const counterSeries = (series: string, by: number): object => ({ series, values: `0+${String(by)}x1620` })
const API = '{job="apiserver",instance="one"}'

const SERIES = [
  ...['one', 'two', 'three'].flatMap((node) => [
    stepSeries(`kube_node_role{node="${node}",role="control-plane"}`, 1),
    stepSeries(
      `kube_node_status_condition{node="${node}",condition="Ready",status="true"}`,
      1,
      node === 'two' ? 0 : 1,
    ),
    stepSeries(`kube_node_info{node="${node}",kubelet_version="new"}`, 1),
  ]),
  stepSeries('kube_node_status_condition{node="agent",condition="Ready",status="true"}', 0),
  { series: 'kube_node_info{node="agent",kubelet_version="old"}', values: '_x120 1x1500' },
  stepSeries('k3s_certificate_expiration_seconds{job="kubelet",node="one"}', 31 * 86_400, 29 * 86_400),
  stepSeries(`apiserver_storage_size_bytes${API}`, 4096),
  counterSeries(`etcd_request_duration_seconds_sum${API}`, 60),
  counterSeries(`etcd_request_duration_seconds_count${API}`, 240),
]

it.runIf(hasApt)(
  'Prometheus fires each alert when its condition holds, and returns a value for each panel',
  () => {
    const folder = mkdtempSync(join(tmpdir(), 'drover-rules-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const { panels } = grafanaDashboardOf('home') as { panels: { targets: { expr: string }[] }[] }
    const firing = 'count by (alertname) (ALERTS{alertstate="firing"})'
    const all = ['ServerDown', 'QuorumAtRisk', 'CertificatesEnd', 'UpgradeUnfinished']
    const queries = [
      { expr: firing, eval_time: '110m', exp_samples: [] },
      {
        expr: firing,
        eval_time: '27h',
        exp_samples: all.map((name) => ({ labels: `{alertname="Drover${name}"}`, value: 1 })),
      },
      ...[1, 1, 31, 3, 4096, 0.25].map((value, at) => ({
        expr: `sum(${panels[at]?.targets[0]?.expr ?? ''})`,
        eval_time: '1h',
        exp_samples: [{ labels: '{}', value }],
      })),
    ]
    const tests = [{ interval: '1m', input_series: SERIES, promql_expr_test: queries }]
    writeFileSync(join(folder, 'rules.json'), JSON.stringify(prometheusRulesOf('home')))
    writeFileSync(join(folder, 'test.json'), JSON.stringify({ rule_files: ['rules.json'], tests }))
    const { status, stderr } = spawnSync(
      `${unpackDebianPackage('prometheus')}/usr/bin/promtool`,
      ['test', 'rules', 'test.json'],
      {
        cwd: folder,
        encoding: 'utf8',
      },
    )
    expect([status, stderr]).toEqual([0, ''])
  },
)
