import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { findBrokenPromise, runSequence, type Step } from './sequences.ts'
import { ModelSite } from './site.ts'

describe('where features meet', () => {
  let template: ModelSite
  beforeAll(async () => void (template = await ModelSite.createTemplate()))
  afterAll(() => template.remove())

  it.each<[string, Step[]]>([
    ['a renewal after a drain', ['apply edge', 'cancel edge', 'drain edge', 'renewal edge']],
    ['a repair after a reboot', ['apply home', 'cancel home', 'reboot home', 'takeover home', 'repair home']],
    [
      'a renewal after a drain that replaced a paused run',
      ['apply edge', 'pause edge', 'drain edge', 'renewal edge'],
    ],
    ["a drain that replaces a canary's run", ['rollout edge', 'pause edge', 'drain edge']],
    [
      'a restore',
      ['rollout edge', 'backup edge', 'cancel-rollout edge', 'restore edge', 'retry edge', 'wait edge'],
    ],
  ])("%s doesn't apply a change that a person has stopped", async (_, steps) => {
    expect(await runSequence(template, steps)).toBeNull()
  })

  it.each<[string, Step[]]>([
    ['a replaced recovery key stays removed', ['backup edge', 'replace-key edge', 'restore edge']],
    [
      'a deleted secret stays deleted',
      ['set-secret edge', 'backup edge', 'delete-secret edge', 'restore edge'],
    ],
    [
      "a plan doesn't deliver a secret that was deleted and set again",
      ['set-secret edge', 'plan edge', 'delete-secret edge', 'set-secret edge', 'approve edge'],
    ],
  ])('%s', async (_, steps) => {
    expect(await runSequence(template, steps)).toBeNull()
  })

  it('random sequences break no promise', { timeout: 300_000 }, async () => {
    expect(await findBrokenPromise(template, 1, 30)).toBeNull()
  })
})
