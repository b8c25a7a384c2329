import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'

const root = join(import.meta.dirname, '../..')

it("examples write kubeconfigs only to *.kubeconfig files, so they can't overwrite a spec", () => {
  const files = globSync(['README.md', 'docs/**/*.md', 'packages/cli/src/commands/**/*.ts'], { cwd: root })
  const targets = files.flatMap((file) =>
    [
      ...readFileSync(join(root, file), 'utf8').matchAll(
        /drover kubeconfig [^\n>`|]*(?:>|--to) *([a-z./][\w./-]*)/g,
      ),
    ].map(([, target = '']) => `${file}: ${target}`),
  )
  expect(targets.length).toBeGreaterThan(3)
  expect(targets.filter((target) => !target.endsWith('.kubeconfig'))).toEqual([])
})
