import { FAKE_CLOCK_START } from '@drover/test/kit/cli/fake-io.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { expect, it } from 'vitest'

const DAY = 86_400_000
const K3S = {
  cluster: 'home',
  host: 'node-1',
  use: 'k3s',
  endsAt: FAKE_CLOCK_START + 60 * DAY,
  unknown: null,
  certificates: [
    { file: 'agent/client-kubelet.crt', endsAt: FAKE_CLOCK_START + 60 * DAY },
    { file: 'server/tls/client-admin.crt', endsAt: FAKE_CLOCK_START + 90 * DAY },
  ],
}
const answers = {
  'GET /api/v1/certificates': [
    { ...K3S, host: 'node-3', endsAt: FAKE_CLOCK_START - 3 * DAY },
    K3S,
    { ...K3S, use: 'api', endsAt: FAKE_CLOCK_START + 100 * DAY, certificates: [] },
    {
      ...K3S,
      cluster: null,
      host: null,
      use: 'coordinator',
      endsAt: FAKE_CLOCK_START + 3000 * DAY,
      certificates: [],
    },
    { ...K3S, cluster: 'other', host: 'node-2', endsAt: null, unknown: 'old-agent', certificates: [] },
  ],
}
const output = async (...words: readonly string[]): Promise<string> =>
  (await runCliCommand(['get', 'certificates', ...words], { answers })).said.out

it('`drover get certificates` lists the earliest certificate expiry of each host', async () => {
  expect(await output()).toMatchInlineSnapshot(`
    "CLUSTER  HOST    CERTIFICATES OF  EXPIRES                                            LEFT
    home     node-3  k3s              2026-05-25                                         expired 3 d ago
    home     node-1  k3s              2026-07-27                                         60 d
    home     node-1  API, port 6443   2026-09-05                                         100 d
    -        -       coordinator      2034-08-14                                         3000 d
    other    node-2  k3s              unknown: its Drover agent is too old to report it  -
    "
  `)
})

it('`drover get certificates CLUSTER -o wide` lists each certificate file of that cluster', async () => {
  expect(await output('home', '-o', 'wide')).toMatchInlineSnapshot(`
    "CLUSTER  HOST    CERTIFICATES OF  EXPIRES     LEFT   FILE
    home     node-3  k3s              2026-07-27  60 d   agent/client-kubelet.crt
    home     node-3  k3s              2026-08-26  90 d   server/tls/client-admin.crt
    home     node-1  k3s              2026-07-27  60 d   agent/client-kubelet.crt
    home     node-1  k3s              2026-08-26  90 d   server/tls/client-admin.crt
    home     node-1  API, port 6443   2026-09-05  100 d  -
    "
  `)
  expect(await output('other', '-o', 'name')).toBe('other/node-2/k3s\n')
  expect(JSON.parse(await output('-o', 'json'))).toEqual(answers['GET /api/v1/certificates'])
})
