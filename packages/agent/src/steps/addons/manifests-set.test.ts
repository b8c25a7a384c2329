import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { manifestPath, MANIFESTS_DIR, type StepParams, textDigest, type TypedOrder } from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, orderForCase, STEP_TEST_PARAMS } from '@drover/test/contracts/step/step-case.ts'
import { expect, it } from 'vitest'
import { interceptMutations } from '../../host/intercept-mutations.ts'

const fresh = createPreparedHostFactory()
const P = STEP_TEST_PARAMS['manifests.set']
const order = (change: Partial<StepParams<'manifests.set'>> = {}, place = 0): TypedOrder =>
  ({ ...orderForCase('manifests.set', place), params: { ...P, ...change } }) as TypedOrder
const WEB = { name: 'web', sha256: P.files[0]?.sha256 ?? null }

it('downloads a manifest by its digest and installs it as a root-only file', async () => {
  const root = await fresh('manifests.set')
  expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
    type: 'DONE',
    result: { changed: ['web'] },
  })
  const path = `${root}${manifestPath('web')}`
  expect([textDigest(readFileSync(path, 'utf8')), statSync(path).mode & 0o777]).toEqual([WEB.sha256, 0o600])
  expect([readdirSync(`${root}${MANIFESTS_DIR}`), statSync(`${root}${MANIFESTS_DIR}`).mode & 0o777]).toEqual([
    ['drover-web.yaml'],
    0o700,
  ])
})

it("the manifests.set step changes nothing when a manifest can't be downloaded from the coordinator", async () => {
  const root = await fresh('manifests.set')
  const files = [WEB, { name: 'other', sha256: 'a'.repeat(64) }]
  expect(await executeStepOnFakeHost({ root, order: order({ files }) })).toMatchObject({
    type: 'FAILED',
    code: 'binary.origin',
  })
  expect(existsSync(`${root}${manifestPath('web')}`)).toBe(false)
})

it('removing a manifest deletes its Addon object, and keeps the file for a retry if that fails', async () => {
  const root = await fresh('manifests.set')
  await executeStepOnFakeHost({ root, order: order() })
  const gone = { files: [{ name: 'web', sha256: null }] }
  const kubectlCalls: string[] = []
  const host = (code: number) => {
    const real = fakeHostAt(root)
    const kubectl = async (args: readonly string[]) => {
      kubectlCalls.push(args.join(' '))
      return { code, stdout: '', stderr: 'no', timedOut: false }
    }
    return interceptMutations({ ...real, kube: { ...real.kube, kubectl } }, (_name, _what, go) => go())
  }
  expect(await executeStepOnFakeHost({ root, order: order(gone, 1), host: host(1) })).toMatchObject({
    type: 'FAILED',
  })
  expect(existsSync(`${root}${manifestPath('web')}`)).toBe(true)
  expect(await executeStepOnFakeHost({ root, order: order(gone, 2), host: host(0) })).toMatchObject({
    type: 'DONE',
  })
  expect(existsSync(`${root}${manifestPath('web')}`)).toBe(false)
  expect(kubectlCalls.at(-1)).toBe('delete addons.k3s.cattle.io drover-web -n kube-system --ignore-not-found')
})

it('the manifests.set step fails when the host belongs to another cluster', async () => {
  const root = await fresh('manifests.set')
  expect(await executeStepOnFakeHost({ root, order: order({ cluster: 'other' as never }) })).toMatchObject({
    type: 'FAILED',
    code: 'order.claim',
  })
})
