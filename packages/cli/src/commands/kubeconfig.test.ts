import {
  userSecretSealContext,
  type ClusterResponse,
  type ClusterName,
  type RequestId,
} from '@drover/protocol'
import { fromBase64Url, sealSecret, toBase64Url } from '@drover/protocol/node'
import { createFakeIo, type FakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { SAMPLE_CLUSTER } from '@drover/test/kit/cli/fixtures.ts'
import { certificatePair } from '@drover/test/kit/tls/certificate-pair.ts'
import { expect, it } from 'vitest'
import { runCli } from '../program.ts'

const REQUEST = `req-${'a'.repeat(16)}`
const [member] = SAMPLE_CLUSTER.members
if (member === undefined) throw new Error('the cluster has a member')
const TWO: ClusterResponse = {
  ...SAMPLE_CLUSTER,
  members: [
    { ...member, online: false },
    { ...member, host: 'node-2', ip: '10.0.0.12' },
  ],
}

/** Fakes a coordinator that returns a kubeconfig, encrypted to the key in the request. */
const fakeCoordinator = (cluster: ClusterResponse, text: string | null): FakeIo => {
  const request = {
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
    const key = fromBase64Url((io.bodies[0] as { sealTo: string }).sealTo)
    if (text === null || key === null) return null
    return toBase64Url(
      await sealSecret(
        new TextEncoder().encode(text),
        userSecretSealContext('home' as ClusterName, REQUEST as RequestId),
        key,
      ),
    )
  }
  const io = createFakeIo({
    answers: {
      'GET /api/v1/clusters/home': cluster,
      'POST /api/v1/clusters/home/kubeconfig': request,
      [`GET /api/v1/requests/${REQUEST}`]: async () => ({ ...request, answer: await sealed() }),
    },
  })
  return io
}

it('`drover kubeconfig` prints the decrypted kubeconfig and no warning when the server is online', async () => {
  const io = fakeCoordinator(SAMPLE_CLUSTER, 'kind: Config\n')
  expect(await runCli(['kubeconfig', 'home'], io)).toBe(0)
  expect(io.said).toEqual({ out: 'kind: Config\n', err: '' })
  expect(io.bodies[0]).toEqual({ sealTo: expect.any(String) as unknown })
})

it('`drover kubeconfig` prints the date on which the kubeconfig expires', async () => {
  const { cert } = await certificatePair()
  const io = fakeCoordinator(
    SAMPLE_CLUSTER,
    `    client-certificate-data: ${Buffer.from(cert).toString('base64')}\n`,
  )
  expect(await runCli(['kubeconfig', 'home'], io)).toBe(0)
  expect(io.said.err).toMatch(
    /^valid until 20\d\d-\d\d-\d\d; before that, get a new one with drover kubeconfig home\n$/,
  )
})

it('`drover kubeconfig` suggests another server when the kubeconfig points to an offline one', async () => {
  const io = fakeCoordinator(TWO, 'kind: Config\n')
  expect(await runCli(['kubeconfig', 'home'], io)).toBe(0)
  expect(io.said).toEqual({
    out: 'kind: Config\n',
    err: 'this kubeconfig points to 10.0.0.11, but node-1 is unreachable; to go through node-2 instead, run drover kubeconfig home --server node-2\n',
  })
})

it('`drover kubeconfig` uses the server given with --server', async () => {
  const io = fakeCoordinator(TWO, 'kind: Config\n')
  expect(await runCli(['kubeconfig', 'home', '--server', 'node-2'], io)).toBe(0)
  expect([io.bodies[0], io.said.err]).toEqual([
    { sealTo: expect.any(String) as unknown, server: 'node-2' },
    '',
  ])
})

it('`drover kubeconfig` times out after a minute and suggests another server if there is no response', async () => {
  const io = fakeCoordinator(TWO, null)
  expect(await runCli(['kubeconfig', 'home', '--server', 'node-1'], io)).toBe(1)
  expect(io.said.err).toContain("node-1 hasn't answered within 60 s")
  expect(io.said.err).toContain('choose another server, or leave out --server')
})
