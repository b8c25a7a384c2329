import { createHash, createPublicKey, verify } from 'node:crypto'
import { expect, it } from 'vitest'
import { createKubeconfigKey, readKubeconfigId } from './certificate-request.ts'
import { decodePem, encodePem } from './pem.ts'
import { renderKubeconfig } from './render-kubeconfig.ts'

const LABEL = 'CERTIFICATE REQUEST'
const bytesOf = (request: string): Buffer => Buffer.from(decodePem(LABEL, request) ?? [])

it.each(['a', 'a'.repeat(63)])(
  'a request for %s is signed by its key, whose hash is the ID',
  async (user) => {
    const { privateKey, request } = await createKubeconfigKey(crypto.subtle, user)
    const publicKey = createPublicKey(privateKey)
    const hash = createHash('sha256')
      .update(publicKey.export({ type: 'spki', format: 'der' }))
      .digest('hex')
    expect(readKubeconfigId(request, user)).toBe(`kc-${hash.slice(0, 16)}`)
    const bytes = bytesOf(request)
    const start = 2 + (bytes.readUInt8(1) & 0x7f)
    const end = start + 3 + bytes.readUInt8(start + 2)
    expect(verify('sha256', bytes.subarray(start, end), publicKey, bytes.subarray(end + 15))).toBe(true)
  },
)

it('a request is refused for another user, and after any change before its signature', async () => {
  const { request } = await createKubeconfigKey(crypto.subtle, 'anna')
  const bytes = [...bytesOf(request)]
  const changed = bytes.slice(0, -74).map((byte, at) => encodePem(LABEL, bytes.with(at, byte ^ 1)))
  const others = ['', request + request, encodePem(LABEL, [...bytes, 0]), ...changed]
  expect(readKubeconfigId(request, 'ann')).toBeNull()
  expect(others.filter((one) => readKubeconfigId(one, 'anna') !== null)).toEqual([])
})

it.each([
  [{ cluster: 'home' }, 'home'],
  [{ cluster: 'no' }, '"no"'],
  [{ cluster: '2024' }, '"2024"'],
  [{ cluster: 'home', user: 'anna' }, 'anna@home'],
])('the kubeconfig of %o has the context %s', (names, context) => {
  const text = renderKubeconfig(
    { ca: 'a', cert: 'b', key: 'c' },
    { server: 'https://10.0.0.11:6443', ...names },
  )
  expect(text).toContain('    server: https://10.0.0.11:6443\n')
  expect(text).toContain(`current-context: ${context}\n`)
})
