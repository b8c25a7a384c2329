import { describeEveryCrashPoint } from './suite.ts'

describeEveryCrashPoint('power')
