import type { Reporter, TestModule } from 'vitest/node'

type Errors = readonly { readonly message: string }[]

const printFailure = (where: string, [error]: Errors): void => {
  if (error !== undefined)
    console.log(`FAILED ${where}: ${error.message.replaceAll(/\s+/g, ' ').slice(0, 300)}`)
}

/**
 * A vitest reporter whose last line is `N passed, N failed, N skipped`; a test that didn't run counts as
 * skipped. Before it, each failure has one line that starts with `FAILED `.
 */
export class TotalsReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[], unhandled: Errors): void {
    const count = { passed: 0, failed: unhandled.length, skipped: 0, pending: 0 }
    printFailure('outside a test', unhandled)
    for (const module of modules) {
      let own = 0
      for (const test of module.children.allTests()) {
        count[test.result().state]++
        own++
      }
      if (module.state() === 'failed' && own === 0) count.failed++ // the test file failed to load
      printFailure(module.relativeModuleId, module.errors())
      for (const test of module.children.allTests('failed'))
        printFailure(`${module.relativeModuleId} > ${test.name}`, test.result().errors ?? [])
    }
    console.log(`\n${count.passed} passed, ${count.failed} failed, ${count.skipped + count.pending} skipped`)
  }
}
