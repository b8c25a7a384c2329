import { testReleasedPrograms } from './install/released-programs.ts'

testReleasedPrograms('c1ff59b9')
