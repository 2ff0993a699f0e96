// SPDX-License-Identifier: Apache-2.0

// Command etcd is the etcd server at the version that this Kubernetes minor's kubeadm asks for. Under the names etcdctl and etcdutl it is
// these tools, which share nearly all of their code with the server.
package main

import (
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"
	"go.etcd.io/etcd/etcdctl/v3/ctlv3"
	"go.etcd.io/etcd/etcdutl/v3/etcdutl"
	"go.etcd.io/etcd/server/v3/etcdmain"
)

func main() {
	switch filepath.Base(os.Args[0]) {
	case "etcdctl":
		ctlv3.MustStart()
	case "etcdutl":
		if fileTool().Execute() != nil {
			os.Exit(1)
		}
	default:
		etcdmain.Main(os.Args)
	}
}

// fileTool assembles etcdutl, whose module exports only the subcommands.
func fileTool() *cobra.Command {
	tool := &cobra.Command{Use: "etcdutl", Short: "Works on the files of etcd"}
	tool.PersistentFlags().StringVarP(&etcdutl.OutputFormat, "write-out", "w", "simple", "simple, table, fields, json or protobuf")
	tool.PersistentFlags().DurationVar(&etcdutl.FlockTimeout, "timeout", 10*time.Second, "limit of the wait for a locked database; 0 for none")
	tool.AddCommand(etcdutl.NewCompletionCommand(), etcdutl.NewDefragCommand(), etcdutl.NewHashKVCommand(),
		etcdutl.NewMigrateCommand(), etcdutl.NewSnapshotCommand(), etcdutl.NewVersionCommand())
	return tool
}
