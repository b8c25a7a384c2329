import { describeEveryCrashPoint } from './suite.ts'

describeEveryCrashPoint('process')
