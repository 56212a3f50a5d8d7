<?xml version="1.0" encoding="UTF-8"?>
<!-- The archive that is unpacked into a worker's plugin.path: one directory, with this jar and the client's. -->
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0">
  <id>plugin</id>
  <formats>
    <format>zip</format>
  </formats>
  <dependencySets>
    <dependencySet>
      <scope>runtime</scope>
    </dependencySet>
  </dependencySets>
</assembly>
