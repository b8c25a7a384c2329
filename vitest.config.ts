import { availableParallelism } from 'node:os'
import { defineConfig } from 'vitest/config'
import { TotalsReporter } from './scripts/closing-line.ts'
import { CpuReporter } from './scripts/test/cpu-reporter.ts'
import { LongestFirstSequencer } from './scripts/test/longest-first.ts'
import { TEST_FILES_RUN_ALONE } from './scripts/test/slow-parts.ts'
import { SlowPassReporter } from './scripts/test/slow-pass-reporter.ts'

const built = ['**/node_modules/**', '**/dist/**']

// Settings for tests on lab hosts (systemd containers), which need root. Each file has its own process and
// its own networks.
const onLabHosts = {
  isolate: true,
  globalSetup: ['test/lab/run-folder.ts'],
  setupFiles: ['test/lab/skip-after-failure.ts'],
}
// These only compute, in simulated time, so they can share the machine with the lab.
const simulations = 'test/kit/{model,sim,volume-model}/**/*.integration.test.ts'
const slow = { testTimeout: 1_800_000, hookTimeout: 600_000 }

// vitest requires a default export. This is the only one in the repository.
export default defineConfig({
  test: {
    passWithNoTests: true,
    // Node loads the sources itself, as in production, and once per worker instead of once per test file.
    // So there is no vi.mock: pass fakes in as arguments.
    isolate: false,
    experimental: { viteModuleRunner: false, nodeLoader: false },
    // DROVER_TEST_DATABASE=postgres runs the store and the test coordinator on a throw-away PostgreSQL.
    globalSetup:
      process.env['DROVER_TEST_DATABASE'] === 'postgres' ? ['test/kit/postgres/global-setup.ts'] : [],
    setupFiles: ['scripts/test/record-cpu.ts', 'scripts/test/restore-globals.ts'],
    env: { NODE_COMPILE_CACHE: `${import.meta.dirname}/node_modules/.cache/node-compile` },
    testTimeout: 120_000, // generous, so that a busy machine doesn't fail tests
    hookTimeout: 120_000,
    expect: { poll: { timeout: 30_000 } },
    maxWorkers: availableParallelism() + 1, // many tests wait for servers and timers
    sequence: { sequencer: LongestFirstSequencer },
    reporters: ['default', new CpuReporter(), new SlowPassReporter(), new TotalsReporter()],
    coverage: {
      include: ['packages/*/src/**/*.ts'],
      thresholds: { lines: 90, '**/core/**': { lines: 100 } },
    },
    projects: [
      // A file's suffix decides which command runs it. Each lane has as few projects as possible, because each
      // project starts its own workers, which load and compile the sources again.
      {
        extends: true,
        test: {
          name: 'unit',
          include: ['**/*.test.ts'],
          exclude: [...built, '**/*.{integration,slow}.test.ts'],
        },
      },
      {
        extends: true,
        test: {
          name: 'integration',
          include: ['**/*.integration.test.ts'],
          exclude: [...built, 'test/lab/**', simulations],
        },
      },
      { extends: true, test: { name: 'integration-simulation', include: [simulations], exclude: built } },
      {
        extends: true,
        test: {
          ...onLabHosts,
          name: 'integration-lab',
          include: ['test/lab/**/*.integration.test.ts'],
          exclude: built,
          maxWorkers: 4,
          testTimeout: 600_000,
          hookTimeout: 600_000, // the first tests wait for the root image to be built
          sequence: { groupOrder: 1 },
        },
      },
      {
        extends: true,
        test: {
          ...slow,
          name: 'slow',
          include: ['**/*.slow.test.ts'],
          exclude: [...built, 'test/lab/**'],
          sequence: { groupOrder: 2 },
        },
      },
      {
        extends: true,
        test: {
          ...onLabHosts,
          ...slow,
          name: 'slow-lab',
          include: ['test/lab/**/*.slow.test.ts'],
          exclude: [...built, ...TEST_FILES_RUN_ALONE],
          maxWorkers: 3,
          sequence: { groupOrder: 3 },
        },
      },
      {
        extends: true,
        test: {
          ...onLabHosts,
          ...slow,
          name: 'slow-lab-alone',
          include: [...TEST_FILES_RUN_ALONE],
          maxWorkers: 1,
          sequence: { groupOrder: 4 },
        },
      },
    ],
  },
})
