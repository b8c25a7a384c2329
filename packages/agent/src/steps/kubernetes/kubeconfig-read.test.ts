import { appendFileSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { K3S_LAYOUT, userSecretSealContext, RequestIdSchema, type TypedOrder } from '@drover/protocol'
import { fromBase64Url, generateEncryptionKeyPair, unsealSecret, toBase64Url } from '@drover/protocol/node'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { orderForCase, STEP_TEST_PARAMS } from '@drover/test/contracts/step/step-case.ts'
import { describe, expect, it } from 'vitest'

const fresh = createPreparedHostFactory()
const pair = generateEncryptionKeyPair()
const order = (answerTo: string | null = toBase64Url(pair.publicKey)): TypedOrder =>
  ({ ...orderForCase('kubeconfig.read'), answerTo }) as TypedOrder
const FILE = '/etc/rancher/k3s/k3s.yaml'

describe('kubeconfig.read', () => {
  it('the kubeconfig is returned with the public server URL, encrypted for this one request', async () => {
    const root = await fresh('kubeconfig.read')
    const end = await executeStepOnFakeHost({ root, order: order() })
    const sealed =
      fromBase64Url(end.type === 'DONE' ? (end.result as { sealed: string }).sealed : '') ?? new Uint8Array()
    const { request } = STEP_TEST_PARAMS['kubeconfig.read']
    const opened = await unsealSecret(sealed, userSecretSealContext(order().cluster, request), pair.secret)
    expect(opened.ok && new TextDecoder().decode(opened.secret)).toContain(
      '    server: https://10.0.0.11:6443\n',
    )
    const other = userSecretSealContext(order().cluster, RequestIdSchema.parse('req-bbbbbbbbbbbbbbbb'))
    expect(await unsealSecret(sealed, other, pair.secret)).toEqual({ ok: false, reason: 'context' })
    expect(readFileSync(`${root}${FILE}`, 'utf8')).toContain('https://127.0.0.1:6443')
  })

  it('the kubeconfig is read from where write-kubeconfig puts it', async () => {
    const root = await fresh('kubeconfig.read')
    renameSync(`${root}${FILE}`, `${root}/etc/admin.yaml`)
    symlinkSync('/etc/admin.yaml', `${root}${FILE}`)
    appendFileSync(`${root}${K3S_LAYOUT.dropIn}`, 'write-kubeconfig: "/etc/admin.yaml"\n')
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({ type: 'DONE' })
  })

  it.each([
    ['is missing', (path: string) => rmSync(path)],
    [
      'is a link',
      (path: string) => {
        rmSync(path)
        symlinkSync('/etc/shadow', path)
      },
    ],
    [
      'has a credential plug-in',
      (path: string) =>
        writeFileSync(
          path,
          readFileSync(path, 'utf8').replace(
            '    client-key-data',
            '    exec: {command: sh}\n    client-key-data',
          ),
        ),
    ],
  ])('the kubeconfig.read step fails when the kubeconfig file %s', async (_name, change) => {
    const root = await fresh('kubeconfig.read')
    change(`${root}${FILE}`)
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'FAILED',
      code: 'kubeconfig.unsafe',
      undone: 'nothing-to-undo',
    })
  })

  it('the kubeconfig.read step fails when it is given no public key to encrypt the result with', async () => {
    const root = await fresh('kubeconfig.read')
    expect(await executeStepOnFakeHost({ root, order: order(null) })).toMatchObject({
      type: 'FAILED',
      code: 'step.secret',
    })
  })
})
