import { describeEveryCrashPoint } from './suite.ts'

describeEveryCrashPoint('coordinator')
