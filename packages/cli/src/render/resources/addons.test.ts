import { expect, it } from 'vitest'
import { addonLines } from './addons.ts'

const ADDON = { name: 'metallb', version: '0.16.1', applied: true, ready: true, said: null, changedOn: [] }

it('the add-on table has one row per add-on, with its version and state', () => {
  const addons = [
    ADDON,
    { ...ADDON, name: 'apps', version: null, ready: false },
    { ...ADDON, name: 'new', applied: false, ready: false },
    { ...ADDON, name: 'old', changedOn: ['one', 'two'] },
  ]
  expect(addonLines({ addons }).map((line) => line.replaceAll(/ +/g, ' ').trim())).toEqual([
    'ADD-ON VERSION STATE',
    'metallb 0.16.1 ready',
    'apps - not ready',
    'new 0.16.1 not applied',
    'old 0.16.1 changed by hand on one, two',
  ])
  expect(addonLines({})).toEqual([])
})
