import { testReleasedPrograms } from './install/released-programs.ts'

testReleasedPrograms('5977d934')
