import { mkdirSync, writeFileSync } from 'node:fs'
import { removeFakeHostDir, fakeHostAt, createFakeHostDir } from '@drover/test/contracts/step/step-case.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { expect, it, onTestFinished } from 'vitest'
import { restoreHostPorts, findMissingHostPorts } from './host-ports.ts'

const NETWORK = { name: 'cbr0', cniVersion: '1.0.0', plugins: [{ type: 'flannel' }, { type: 'portmap' }] }
const WEB = { HostPort: 80, ContainerPort: 8080, Protocol: 'tcp', HostIP: '' }
const RESULT = { ips: [{ address: '10.42.1.2/24' }] }

it('restores hostPort rules only for running pods that are missing from the chain', async () => {
  const root = createFakeHostDir()
  onTestFinished(() => removeFakeHostDir(root))
  for (const folder of ['var/lib/cni/results', 'run/netns'])
    mkdirSync(`${root}/${folder}`, { recursive: true })
  const pods = {
    flushed: [WEB],
    mapped: [WEB],
    dead: [WEB],
    portless: undefined,
    six: [{ ...WEB, HostIP: 'fd00::1' }],
  }
  for (const [id, portMappings] of Object.entries(pods)) {
    const netns = `/run/netns/${id}`
    const config = Buffer.from(JSON.stringify(NETWORK)).toString('base64')
    const cached = {
      containerId: id,
      ifName: 'eth0',
      netns,
      config,
      capabilityArgs: { portMappings },
      result: RESULT,
    }
    writeFileSync(`${root}/var/lib/cni/results/cbr0-${id}-eth0`, JSON.stringify(cached))
    if (id !== 'dead') writeFileSync(`${root}${netns}`, '')
  }
  const ran: unknown[] = []
  const ok = {
    code: 0,
    stdout: '-A CNI-HOSTPORT-DNAT --comment "dnat id: mapped"',
    stderr: '',
    timedOut: false,
  }
  const host = withHostOverrides(fakeHostAt(root), {
    tools: { read: async () => ok },
    units: { run: async ({ command, env, stdin = '' }) => (ran.push([command, env, JSON.parse(stdin)]), ok) },
  })
  await restoreHostPorts(host, await findMissingHostPorts(host))
  expect(ran).toEqual([
    [
      ['/var/lib/rancher/k3s/data/current/bin/portmap'],
      expect.objectContaining({ CNI_CONTAINERID: 'flushed' }),
      {
        type: 'portmap',
        name: 'cbr0',
        cniVersion: '1.0.0',
        prevResult: RESULT,
        runtimeConfig: { portMappings: [WEB] },
      },
    ],
  ])
})
