import { mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { ClusterNameSchema, HostIdSchema, type StepParams, type TypedOrder } from '@drover/protocol'
import { executeStepOnFakeHost, captureHostState } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import {
  fakeHostAt,
  orderForCase,
  STEP_TEST_PARAMS,
  STEP_TEST_SECRETS,
} from '@drover/test/contracts/step/step-case.ts'
import { describe, expect, it } from 'vitest'
import { readK3sFact } from '../../facts/readers/k3s.ts'
import { k3sSettingsDigests } from '../../host/read/k3s-markers.ts'
import { interceptMutations } from '../../host/intercept-mutations.ts'

const fresh = createPreparedHostFactory()
const P = STEP_TEST_PARAMS['k3s.config']
const order = (change: Partial<StepParams<'k3s.config'>> = {}, place = 0): TypedOrder =>
  ({ ...orderForCase('k3s.config', place), params: { ...P, ...change } }) as TypedOrder

describe('k3s.config', () => {
  it('the k3s.config step stores the k3s tokens in root-only files', async () => {
    const root = await fresh('k3s.start')
    for (const name of ['server', 'agent'] as const) {
      const path = `${root}/etc/rancher/k3s/drover-${name}-token`
      expect(readFileSync(path, 'utf8')).toBe(`${STEP_TEST_SECRETS[`${name}-token`]}\n`)
      expect(statSync(path).mode & 0o777).toBe(0o600)
    }
  })

  it("configures containerd to use the host's proxies, and removes the setting when there are none", async () => {
    const root = await fresh('k3s.config')
    const path = `${root}/etc/systemd/system/k3s.service.env`
    const proxies = {
      http: '',
      https: 'http://anna:a%40b@proxy.example',
      except: 'registry.lan, 203.0.113.0/24',
    }
    await executeStepOnFakeHost({ root, order: order(), proxies })
    const [, https, except, ...more] = readFileSync(path, 'utf8').split('\n')
    expect([https, ...more]).toEqual(['CONTAINERD_HTTPS_PROXY=http://anna:a%40b@proxy.example:1080', ''])
    expect(except).toMatch(
      /^CONTAINERD_NO_PROXY=registry\.lan,203\.0\.113\.0\/24,127\.0\.0\.0\/8,10\.0\.0\.0\/8,/,
    )
    expect(statSync(path).mode & 0o777).toBe(0o600)
    await executeStepOnFakeHost({ root, order: order({}, 1) })
    expect(readFileSync(path, 'utf8')).not.toContain('PROXY')
  })

  it('does not modify a k3s environment file that Drover did not write', async () => {
    const root = await fresh('k3s.config')
    const path = `${root}/etc/systemd/system/k3s.service.env`
    writeFileSync(path, 'HTTPS_PROXY=http://mine.example:3128\n')
    const proxies = { http: '', https: 'http://proxy.example', except: '' }
    expect(await executeStepOnFakeHost({ root, order: order(), proxies })).toMatchObject({ type: 'DONE' })
    expect(readFileSync(path, 'utf8')).toBe('HTTPS_PROXY=http://mine.example:3128\n')
  })

  it.each([
    ['/etc/systemd/system/k3s.service', '[Service]\n'],
    ['/etc/systemd/system/k3s-agent.service', '[Service]\n'],
    ['/usr/local/bin/k3s-uninstall.sh', '#!/bin/sh\nset -x\n'],
  ])('refuses to overwrite a %s that Drover did not write', async (path, text) => {
    const root = await fresh('k3s.config')
    writeFileSync(`${root}${path}`, text)
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'FAILED',
      code: 'k3s.foreign',
      undone: 'nothing-to-undo',
    })
    expect(readFileSync(`${root}${path}`, 'utf8')).toBe(text)
  })

  it("the k3s.config step fails if the k3s binary wasn't installed by Drover", async () => {
    const root = await fresh('k3s.config')
    rmSync(`${root}/var/lib/drover/k3s-installed.json`)
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'FAILED',
      code: 'k3s.foreign',
    })
  })

  it.each([
    ['another cluster', { ...P.claim, cluster: ClusterNameSchema.parse('other') }],
    ['a later incarnation', { ...P.claim, incarnation: 7 }],
    ['another first server', { ...P.claim, seed: 'h-bbbbbbbbbbbbbbbb' }],
  ])("refuses an order when the host's claim names %s", async (_name, claim) => {
    const root = await fresh('k3s.config')
    writeFileSync(`${root}/var/lib/drover/claim.json`, JSON.stringify(claim))
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'FAILED',
      code: 'order.claim',
      undone: 'nothing-to-undo',
    })
  })

  it('k3s.config makes this host the new first server only if k3s has already run on it', async () => {
    const other = { ...P.claim, seed: HostIdSchema.parse('h-bbbbbbbbbbbbbbbb') }
    const claimed = async (
      start: 'k3s.config' | 'k3s.start',
      claim: StepParams<'k3s.config'>['claim'],
      wanted: StepParams<'k3s.config'>['claim'],
    ): Promise<unknown> => {
      const root = await fresh(start)
      writeFileSync(`${root}/var/lib/drover/claim.json`, JSON.stringify(claim))
      if (start === 'k3s.start') writeFileSync(`${root}/var/lib/drover/k3s-was-active`, '')
      return executeStepOnFakeHost({ root, order: order({ claim: wanted }, 1) })
    }
    expect(await claimed('k3s.config', P.claim, other)).toMatchObject({ type: 'DONE' })
    expect(await claimed('k3s.config', other, P.claim)).toMatchObject({ type: 'FAILED', code: 'order.claim' })
    expect(await claimed('k3s.start', other, P.claim)).toMatchObject({ type: 'DONE' })
  })

  it('k3s.config writes a newer restore generation to claim.json, and fails if that file is corrupt', async () => {
    const root = await fresh('k3s.start')
    const next = await executeStepOnFakeHost({
      root,
      order: order({ claim: { ...P.claim, incarnation: 2 } }, 1),
    })
    expect(next).toMatchObject({ type: 'DONE', result: { changed: ['/var/lib/drover/claim.json'] } })
    writeFileSync(`${root}/var/lib/drover/claim.json`, '{')
    expect(await executeStepOnFakeHost({ root, order: order({}, 2) })).toMatchObject({
      type: 'FAILED',
      code: 'order.claim',
    })
  })

  it('the k3s.config step refuses to configure a k3s server as an agent too', async () => {
    const root = await fresh('k3s.start')
    expect(await executeStepOnFakeHost({ root, order: order({ role: 'agent' }, 1) })).toMatchObject({
      type: 'FAILED',
      code: 'k3s.foreign',
    })
  })

  it("the k3s.config step rewrites only its own files that were edited, and keeps the user's files", async () => {
    const root = await fresh('k3s.start')
    mkdirSync(`${root}/etc/rancher/k3s/config.yaml.d`, { recursive: true })
    writeFileSync(`${root}/etc/rancher/k3s/config.yaml`, 'debug: true\n')
    writeFileSync(`${root}/etc/rancher/k3s/config.yaml.d/50-drover.yaml`, 'token: by-hand\n')
    const end = await executeStepOnFakeHost({ root, order: order({}, 1) })
    expect(end).toMatchObject({
      type: 'DONE',
      result: { changed: ['/etc/rancher/k3s/config.yaml.d/50-drover.yaml'] },
    })
    expect(readFileSync(`${root}/etc/rancher/k3s/config.yaml`, 'utf8')).toBe('debug: true\n')
  })

  it('a failed k3s.config step restores the files it replaced, byte for byte', async () => {
    const root = await fresh('k3s.start')
    const before = captureHostState(root)
    const host = interceptMutations(fakeHostAt(root), async (name, what, go) => {
      if (name === 'files.write' && what.endsWith('claim.json')) throw new Error('no')
      return go()
    })
    const changed = order({ config: { ...P.config, debug: true }, claim: { ...P.claim, incarnation: 2 } }, 1)
    expect(await executeStepOnFakeHost({ root, order: changed, host })).toMatchObject({
      type: 'FAILED',
      undone: 'undone',
    })
    expect(captureHostState(root)).toEqual(before)
  })

  it('changing node labels or taints needs no k3s restart, even if an older Drover agent started k3s', async () => {
    const root = await fresh('node.label')
    const host = fakeHostAt(root)
    const path = `${root}/var/lib/drover/k3s-started.json`
    const { earlier } = await k3sSettingsDigests(host, 'server')
    const mark = JSON.parse(readFileSync(path, 'utf8')) as object
    writeFileSync(path, `${JSON.stringify({ ...mark, settings: earlier[0] })}\n`)
    const config = { ...P.config, 'node-label': ['tier=web'], 'node-taint': ['own=:NoSchedule'] }
    expect(await executeStepOnFakeHost({ root, order: order({ config }) })).toMatchObject({ type: 'DONE' })
    expect((await readK3sFact(host))?.current).toBe(true)
    const other = { ...config, debug: true }
    expect(await executeStepOnFakeHost({ root, order: order({ config: other }, 1) })).toMatchObject({
      type: 'DONE',
    })
    expect((await readK3sFact(host))?.current).toBe(false)
  })
})
