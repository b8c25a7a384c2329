import { defineConfig } from 'vitest/config'
import { ClosingLine } from './scripts/closing-line.ts'

const aside = ['**/node_modules/**', '**/dist/**', '**/*.slow.test.ts']
const ofPackage = (name: string) => ({
  extends: true as const,
  test: { name, include: [`packages/${name}/**/*.test.ts`], exclude: aside },
})

// vitest takes its configuration from the default export: the one place where there is one.
export default defineConfig({
  test: {
    passWithNoTests: true,
    // Node loads the sources itself, as in production, and once per worker instead of once per test file.
    // So there is no vi.mock: pass fakes in as arguments.
    isolate: false,
    experimental: { viteModuleRunner: false, nodeLoader: false },
    setupFiles: ['scripts/test/restore-globals.ts'],
    env: { NODE_COMPILE_CACHE: `${import.meta.dirname}/node_modules/.cache/node-compile` },
    testTimeout: 30_000, // a loaded machine is no failure
    hookTimeout: 60_000,
    expect: { poll: { timeout: 10_000 } },
    maxWorkers: '100%', // the default leaves one of two processors idle
    reporters: ['default', new ClosingLine()],
    coverage: {
      include: ['packages/*/src/**/*.ts'],
      thresholds: { lines: 90, '**/core/**': { lines: 100 } },
    },
    projects: [
      ...['protocol', 'agent', 'coordinator', 'cli', 'dashboard'].map(ofPackage),
      {
        extends: true,
        test: {
          name: 'kit',
          include: [
            '{test/kit,test/contracts,test/scenarios,test/docs,test/page,scripts,deploy,bench}/**/*.test.ts',
          ],
          exclude: aside,
        },
      },
      {
        extends: true, // real hosts: they want root and come after all the rest; three labs at a time, each in networks of its own
        test: {
          name: 'lab',
          include: ['test/lab/**/*.test.ts'],
          exclude: aside,
          isolate: true,
          maxWorkers: 3, // they mostly wait
          testTimeout: 300_000,
          hookTimeout: 300_000,
          sequence: { groupOrder: 1 },
        },
      },
      {
        extends: true, // the long matrices: only by `npm run test:slow`
        test: {
          name: 'slow',
          include: ['**/*.slow.test.ts'],
          exclude: ['**/node_modules/**', '**/dist/**'],
          isolate: true,
          fileParallelism: false,
          maxWorkers: 1,
          testTimeout: 1_800_000,
          hookTimeout: 600_000,
          sequence: { groupOrder: 2 },
        },
      },
    ],
  },
})
