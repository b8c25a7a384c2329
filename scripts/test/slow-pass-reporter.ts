import type { Reporter, TestModule, TestSpecification, Vitest } from 'vitest/node'
import { git, hasUncommittedChanges } from '../release/git.ts'
import { recordSlowPass } from './slow-passes.ts'

const isSlow = (path: string): boolean => path.endsWith('.slow.test.ts')

const k3sOf = (file: string): string => {
  if (!file.startsWith('test/lab/')) return 'none'
  return (process.env['K3S_BIN'] ?? '') === '' ? 'stand-in' : 'real'
}

/** Records each slow file that passes. A run of selected tests, or of uncommitted code, doesn't count. */
export class SlowPassReporter implements Reporter {
  #root = ''
  #isFiltered = false
  #commit = ''

  #readCommit(): string {
    return hasUncommittedChanges(this.#root) ? '' : git(this.#root, ['rev-parse', 'HEAD']).stdout.slice(0, 9)
  }

  onInit({ config }: Vitest): void {
    this.#root = config.root
    this.#isFiltered = config.testNamePattern !== undefined
  }

  onTestRunStart(files: readonly TestSpecification[]): void {
    const isComplete = !this.#isFiltered && files.every(({ testLines = [] }) => testLines.length === 0)
    this.#commit = isComplete && files.some(({ moduleId }) => isSlow(moduleId)) ? this.#readCommit() : ''
  }

  onTestModuleEnd(module: TestModule): void {
    const file = module.relativeModuleId
    const hasPassed = module.state() === 'passed' && [...module.children.allTests('passed')].length > 0
    if (!isSlow(file) || !hasPassed || this.#commit === '' || this.#commit !== this.#readCommit()) return
    recordSlowPass(this.#root, {
      file,
      k3s: k3sOf(file),
      at: `${new Date().toISOString().slice(0, 16)}Z`,
      commit: this.#commit,
      seconds: (module.diagnostic().duration / 1000).toFixed(0),
    })
  }
}
