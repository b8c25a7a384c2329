import { SAMPLE_CLUSTER, SAMPLE_HOST, SAMPLE_RUN } from '@drover/test/kit/cli/fixtures.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { describe, expect, it } from 'vitest'
import { CliError } from '../cli-error.ts'

describe('drover get', () => {
  const answers = {
    'GET /api/v1/hosts': [SAMPLE_HOST],
    'GET /api/v1/clusters': [SAMPLE_CLUSTER],
    'GET /api/v1/runs': [SAMPLE_RUN],
    'GET /api/v1/tokens': [],
    'GET /api/v1/access': [],
    'GET /api/v1/artifacts': [],
  }

  it('`drover get` prints hosts, clusters and runs as tables', async () => {
    expect((await runCliCommand(['get', 'hosts'], { answers })).said.out).toMatchInlineSnapshot(`
      "NAME    STATE   DROVER AGENT  CLUSTER  ROLE    NODE   ADDRESS    CPUS  MEMORY   REBOOT   AGENT VERSION
      node-1  active  connected     home     server  ready  10.0.0.11  4     8192 MB  unknown  0.1.0
      "
    `)
    expect((await runCliCommand(['get', 'clusters'], { answers })).said.out).toMatchInlineSnapshot(`
      "NAME  API  SERVERS  AGENTS  READY  VERSION       RUN                   AGE
      home  up   1        0       1/1    v1.36.2+k3s1  run-aaaaaaaaaaaaaaaa  24 h
      "
    `)
    expect((await runCliCommand(['get', 'runs'], { answers })).said.out).toMatchInlineSnapshot(`
      "ID                    CLUSTER  STATE    STEPS  STARTED   TOOK
      run-aaaaaaaaaaaaaaaa  home     running  1/6    60 s ago  60 s
      "
    `)
  })

  it("`drover get runs CLUSTER` lists only that cluster's runs", async () => {
    const only = { 'GET /api/v1/runs?cluster=home': [SAMPLE_RUN] }
    expect((await runCliCommand(['get', 'runs', 'home', '-o', 'name'], { answers: only })).said.out).toBe(
      `${SAMPLE_RUN.id}\n`,
    )
  })

  it('`drover get` prints a hint when a list is empty', async () => {
    for (const what of ['tokens', 'artifacts'])
      expect((await runCliCommand(['get', what], { answers })).said.out).toMatch(/^No |^The cache is empty/)
  })

  it('`drover get` supports the json, yaml, name and wide output formats', async () => {
    for (const what of ['hosts', 'clusters', 'runs', 'tokens', 'artifacts'])
      expect(
        JSON.parse((await runCliCommand(['get', what, '-o', 'json'], { answers })).said.out),
      ).toHaveProperty('length')
    expect((await runCliCommand(['get', 'hosts', '-o', 'name'], { answers })).said.out).toBe('node-1\n')
    expect((await runCliCommand(['get', 'hosts', '-o', 'yaml'], { answers })).said.out).toContain(
      'name: node-1',
    )
    expect((await runCliCommand(['get', 'hosts', '-o', 'wide'], { answers })).said.out).toContain(
      '10.0.0.254 on eth0',
    )
  })

  it('the CLI strips terminal control sequences from text that a host sent', async () => {
    const nasty = 'x\u001b]52;c;ZXZpbA==\u0007\u001b[31m\u202e\u200b\u009b31m'
    const bad = {
      ...SAMPLE_HOST,
      address: nasty,
      labels: { role: 'server' },
      findings: [{ code: 'host.offline', args: { host: nasty } }],
      inventory: { ...SAMPLE_HOST.inventory, network: undefined },
    }
    const clean = /[\u0000-\u0009\u000b-\u001f\u007f-\u009f\u200b-\u200f\u202a-\u202e]/
    for (const form of ['table', 'wide', 'json', 'yaml', 'name']) {
      expect(
        (await runCliCommand(['get', 'hosts', '-o', form], { answers: { 'GET /api/v1/hosts': [bad] } })).said
          .out,
      ).not.toMatch(clean)
    }
    expect(
      (await runCliCommand(['describe', 'host', 'node-1'], { answers: { 'GET /api/v1/hosts/node-1': bad } }))
        .said.out,
    ).not.toMatch(clean)
    const lines = { host: 'node-1', unit: 'k3s', lines: [nasty, 'second'] }
    expect(
      (
        await runCliCommand(['logs', 'node-1'], {
          answers: { 'GET /api/v1/hosts/node-1/logs?unit=drover-agent&lines=200': lines },
        })
      ).said.out,
    ).not.toMatch(clean)
    const error = new CliError(1, nasty, {
      remedy: nasty,
      faults: [{ path: nasty, line: 1, column: 2, value: nasty, reason: nasty, nearest: nasty }],
    })
    expect(
      (await runCliCommand(['get', 'hosts'], { answers: { 'GET /api/v1/hosts': error } })).said.err,
    ).not.toMatch(clean)
  })
})
