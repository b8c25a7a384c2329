import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { recordSlowPass, saveSlowPasses, SLOW_PASSES_FILE, sortOldestFirst } from './slow-passes.ts'

it('the saved record has the last pass for each kind of k3s, and orders the files in a new clone', () => {
  const root = mkdtempSync(join(tmpdir(), 'drover-passes-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  mkdirSync(join(root, 'test'))
  for (const line of [
    'a stand-in 2027',
    'a stand-in 2025',
    'a real 2024',
    'b none 2026',
    'deleted none 2026',
  ]) {
    const [file, k3s, at] = line.split(' ')
    recordSlowPass(root, { file, k3s, at, commit: 'abc', seconds: '1' })
  }
  expect(saveSlowPasses(root, ['a', 'b', 'c'])).toEqual(['c'])
  expect(readFileSync(join(root, SLOW_PASSES_FILE), 'utf8').match(/^.*\d{4}/gm)).toEqual([
    'a\treal\t2024',
    'a\tstand-in\t2027',
    'b\tnone\t2026',
  ])
  rmSync(join(root, 'node_modules'), { recursive: true })
  expect(sortOldestFirst(root, ['a', 'b', 'c'])).toEqual([
    { file: 'c', seconds: Infinity },
    { file: 'b', seconds: 1 },
    { file: 'a', seconds: 1 },
  ])
})
