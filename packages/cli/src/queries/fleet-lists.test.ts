import { SAMPLE_CLUSTER, SAMPLE_HOST } from '@drover/test/kit/cli/fixtures.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { expect, it } from 'vitest'

const host = SAMPLE_HOST.name
const cluster = SAMPLE_CLUSTER.name
const answers = {
  'GET /api/v1/hosts': [SAMPLE_HOST],
  'GET /api/v1/clusters': [SAMPLE_CLUSTER],
  [`GET /api/v1/clusters/${cluster}`]: { ...SAMPLE_CLUSTER, run: null },
}

it.each([
  [`get host ${host}`, `hosts?name=${host}`],
  [`get cluster ${cluster}`, `clusters?name=${cluster}`],
  ['get hosts -l a --health healthy', 'hosts?selector=a&health=healthy&pageSize=1000'],
  [`status ${cluster}`, `live?cluster=${cluster}`],
])('`drover %s` reads no complete list', async (line, path) => {
  const { code, sent } = await runCliCommand(line.split(' '), { answers })
  expect([code, sent.filter((one) => /v1\/(?:hosts|clusters|live)(?:\?|$)/.test(one))]).toEqual([
    0,
    [`GET /api/v1/${path}`],
  ])
})

it('`drover reboot` refuses a name that a host shares with another cluster', async () => {
  const free = { ...SAMPLE_HOST, name: 'edge', cluster: null }
  const { code, said } = await runCliCommand(['reboot', 'edge'], {
    answers: {
      'GET /api/v1/hosts': [free, { ...SAMPLE_HOST, cluster: 'edge' }],
      'GET /api/v1/hosts?name=edge': [free],
    },
  })
  expect([code, said.err]).toEqual([2, expect.stringContaining('both a host and a cluster')])
})

it("`drover get hosts local` finds no such host, and doesn't send the reserved name as a cluster", async () => {
  const { said, sent } = await runCliCommand(['get', 'hosts', 'local'], {
    answers: { ...answers, 'GET /api/v1/hosts?name=local': [] },
  })
  expect([said.err, sent.filter((one) => one.includes('cluster=local'))]).toEqual([
    expect.stringMatching(/no host.*local/),
    [],
  ])
})
