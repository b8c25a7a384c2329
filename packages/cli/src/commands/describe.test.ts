import {
  SAMPLE_CLUSTER,
  SAMPLE_PLAN,
  SAMPLE_HOST,
  SAMPLE_IDS,
  SAMPLE_RUN,
} from '@drover/test/kit/cli/fixtures.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { describe, expect, it } from 'vitest'

describe('drover describe and drover status', () => {
  it('`drover describe host` prints how long ago each section was reported', async () => {
    const answers = {
      'GET /api/v1/hosts/node-1': SAMPLE_HOST,
    }
    expect((await runCliCommand(['describe', 'host', 'node-1'], { answers })).said.out)
      .toMatchInlineSnapshot(`
      "Host node-1   active   connected   from 10.0.0.11
        id h-aaaaaaaaaaaaaaaa   key SHA256:abc   Drover agent 0.1.0   enrolled 2 h ago
        cluster home   role server   node ready   clock 3 ms
        labels role=server

      k3s (4 s ago)
        active   v1.36.2+k3s1

      Firewall (4 s ago)
        on, rules ffffffffffff, restored 1 time

      OS updates (4 s ago)
        not reported; that needs Drover agent 0.36.0

      Hardware (60 s ago)
        QEMU Standard PC (virtual)   BIOS SeaBIOS 1
        Debian 12, kernel 6.1, amd64
        4 CPUs Test, 8192 MB of memory
        disk /dev/vda SSD 40000 MB VIRTIO

      Network (60 s ago)
        eth0 up 52:54:00:00:00:01 mtu 1500 hardware: 10.0.0.11/24
        default route: 10.0.0.254 on eth0   evidence: default via 10.0.0.254 dev eth0

      State (17 min ago, STALE: too old to plan with)
        -
      "
    `)
  })

  it('`drover status` shows what a run is waiting for and the time limit', async () => {
    const answers = {
      'GET /api/v1/clusters/home': SAMPLE_CLUSTER,
      'GET /api/v1/clusters': [SAMPLE_CLUSTER],
      [`GET /api/v1/runs/${SAMPLE_IDS.run}`]: SAMPLE_RUN,
    }
    expect((await runCliCommand(['status', 'home'], { answers })).said.out).toMatchInlineSnapshot(`
      "Cluster home   API up   https://10.0.0.11:6443   revision 1

      HOST    ROLE    ADDRESS    DROVER AGENT  K3S     NODE   FIREWALL  VERSION       SEEN
      node-1  server  10.0.0.11  connected     active  ready  on        v1.36.2+k3s1  4 s ago

      Run run-aaaaaaaaaaaaaaaa   running   1 of 6 steps   60 s
        node-2  install k3s v1.36.2+k3s1 (origin: release): applying, 40 s: fetched 12 MB
        WAIT node-2, 4 s: its Node isn't Ready yet; ends when it's Ready; needs attention after 5 min
      "
    `)
    expect(JSON.parse((await runCliCommand(['status', '-o', 'json'], { answers })).said.out)).toHaveLength(1)
  })

  it("`drover describe` shows a plan or run by ID, and lists each host's steps with --steps", async () => {
    const answers = {
      [`GET /api/v1/forecasts/${SAMPLE_IDS.forecast}`]: SAMPLE_PLAN,
      [`GET /api/v1/runs/${SAMPLE_IDS.run}`]: SAMPLE_RUN,
    }
    const message = async (...argv: readonly string[]): Promise<string> =>
      (await runCliCommand(['describe', ...argv], { answers })).said.out
    expect(await message('plan', SAMPLE_IDS.forecast)).toContain(
      'node-1  start the k3s server of cluster home\n',
    )
    expect(await message('plan', SAMPLE_IDS.forecast, '--steps')).toContain('changes unit k3s.service')
    expect(JSON.parse(await message('run', SAMPLE_IDS.run, '-o', 'json'))).toEqual(SAMPLE_RUN)
    expect(await message('run', SAMPLE_IDS.run)).toMatchInlineSnapshot(`
      "Run run-aaaaaaaaaaaaaaaa   running   1 of 6 steps   60 s
        next      node-1  start the k3s server of cluster home
        applying  node-2  install k3s v1.36.2+k3s1 (origin: release)  40 s
        WAIT node-2, 4 s: its Node isn't Ready yet; ends when it's Ready; needs attention after 5 min
      Details: drover describe run run-aaaaaaaaaaaaaaaa --steps
      "
    `)
    expect(await message('run', SAMPLE_IDS.run, '--steps')).toMatchInlineSnapshot(`
      "Run run-aaaaaaaaaaaaaaaa   running   1 of 6 steps   60 s
        20 s  node-1  install k3s v1.36.2+k3s1 (origin: release)  done, 10 s, attempt 1
        20 s  node-2  install k3s v1.36.2+k3s1 (origin: release)  applying, 40 s, attempt 1: fetched 12 MB
        WAIT node-2, 4 s: its Node isn't Ready yet; ends when it's Ready; needs attention after 5 min
      "
    `)
  })
})
