import { answerContextOf, type Cluster, type ClusterName, type RequestId } from '@drover/protocol'
import { fromText, sealSecret, toText } from '@drover/protocol/node'
import { createFakeIo, type FakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { CLUSTER } from '@drover/test/kit/cli/fixtures.ts'
import { certificatePair } from '@drover/test/kit/tls/certificate-pair.ts'
import { expect, it } from 'vitest'
import { runCli } from '../program.ts'

const REQUEST = `req-${'a'.repeat(16)}`
const [member] = CLUSTER.members
if (member === undefined) throw new Error('the cluster has a member')
const TWO: Cluster = {
  ...CLUSTER,
  members: [
    { ...member, online: false },
    { ...member, host: 'node-2', ip: '10.0.0.12' },
  ],
}

/** Fakes a coordinator that returns a kubeconfig, encrypted to the key in the request. */
const answering = (cluster: Cluster, text: string | null): FakeIo => {
  const shown = {
    id: REQUEST,
    kind: 'kubeconfig',
    cluster: 'home',
    state: 'open',
    askedBy: 'me',
    askedAt: 0,
    message: null,
    answer: null,
  }
  const sealed = async (): Promise<string | null> => {
    const key = fromText((io.bodies[0] as { sealTo: string }).sealTo)
    if (text === null || key === null) return null
    return toText(
      await sealSecret(
        new TextEncoder().encode(text),
        answerContextOf('home' as ClusterName, REQUEST as RequestId),
        key,
      ),
    )
  }
  const io = createFakeIo({
    answers: {
      'GET /api/v1/clusters/home': cluster,
      'POST /api/v1/clusters/home/kubeconfig': shown,
      [`GET /api/v1/requests/${REQUEST}`]: async () => ({ ...shown, answer: await sealed() }),
    },
  })
  return io
}

it('prints the decrypted kubeconfig and no warning when its server is online', async () => {
  const io = answering(CLUSTER, 'kind: Config\n')
  expect(await runCli(['kubeconfig', 'home'], io)).toBe(0)
  expect(io.said).toEqual({ out: 'kind: Config\n', err: '' })
  expect(io.bodies[0]).toEqual({ sealTo: expect.any(String) as unknown })
})

it('prints the date on which the kubeconfig expires', async () => {
  const { cert } = await certificatePair()
  const io = answering(CLUSTER, `    client-certificate-data: ${Buffer.from(cert).toString('base64')}\n`)
  expect(await runCli(['kubeconfig', 'home'], io)).toBe(0)
  expect(io.said.err).toMatch(
    /^valid until 20\d\d-\d\d-\d\d; before that, get a new one with drover kubeconfig home\n$/,
  )
})

it('prints the kubeconfig and suggests another server when its server is offline', async () => {
  const io = answering(TWO, 'kind: Config\n')
  expect(await runCli(['kubeconfig', 'home'], io)).toBe(0)
  expect(io.said).toEqual({
    out: 'kind: Config\n',
    err: 'this kubeconfig points to 10.0.0.11, but node-1 is silent; to go through node-2 instead, run drover kubeconfig home --server node-2\n',
  })
})

it('uses the server given with --server', async () => {
  const io = answering(TWO, 'kind: Config\n')
  expect(await runCli(['kubeconfig', 'home', '--server', 'node-2'], io)).toBe(0)
  expect([io.bodies[0], io.said.err]).toEqual([
    { sealTo: expect.any(String) as unknown, server: 'node-2' },
    '',
  ])
})

it("times out after a minute with a remedy when the server doesn't respond", async () => {
  const io = answering(TWO, null)
  expect(await runCli(['kubeconfig', 'home', '--server', 'node-1'], io)).toBe(1)
  expect(io.said.err).toContain("node-1 hasn't answered within 60 s")
  expect(io.said.err).toContain('choose another server, or leave out --server')
})
